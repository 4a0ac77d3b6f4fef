#!/usr/bin/env python3
"""Checks the names that the OpenAPI text gives to structs and enums.

usage: named_schemas_cli.py JSON_SCHEMA_NODE [unittest arguments]
"""

import json
import os
import re
import sys
import tempfile
import unittest

from gateways import Gateway, hosts, settings_of

NODE = sys.argv.pop(1)
PREFIX = "#/components/schemas/"


class Names(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        os.environ["XDG_RUNTIME_DIR"] = folder
        with Gateway(NODE, folder, settings_of(next(hosts)), "clashes") as api:
            cls.document = api.call("/openapi.json", method="GET")[1]
        cls.schemas = cls.document["components"]["schemas"]

    def type_of(self, struct, field):
        return self.schemas[struct]["properties"][field]["$ref"].removeprefix(PREFIX)

    def body_of(self, message):
        operation = self.document["paths"]["/catalogs/{id}/" + message]["post"]
        return operation["requestBody"]["content"]["application/json"]["schema"]

    def test_a_reply_refers_to_the_name_of_its_type(self):
        reply = self.document["paths"]["/catalogs/{id}/Browse"]["post"]["responses"]["200"]
        self.assertEqual(reply["content"]["application/json"]["schema"],
                         {"$ref": PREFIX + "Catalog"})

    def test_a_request_stands_in_its_operation_and_refers_to_the_types_of_its_fields(self):
        body = self.body_of("Browse")
        self.assertEqual(body["title"], "Browse")
        self.assertEqual(body["properties"]["filter"], {"$ref": PREFIX + "Filter"})

    def test_each_name_is_an_identifier_and_is_used(self):
        used = set(re.findall(f'"{PREFIX}([^"]*)"', json.dumps(self.document)))
        self.assertEqual(used, set(self.schemas))
        self.assertEqual([each for each in used if not re.fullmatch(r"\w+", each, re.ASCII)], [])

    def test_a_type_in_both_directions_has_one_name_for_each(self):
        self.assertEqual([each for each in self.schemas if each.startswith("Row")],
                         ["Row", "RowInput"])
        for message, field in [("Browse", "after"), ("Revisit", "row")]:
            fields = self.body_of(message)["properties"]
            self.assertEqual(fields[field], {"$ref": PREFIX + "RowInput"})
        self.assertIs(self.schemas["RowInput"]["additionalProperties"], False)
        self.assertNotIn("additionalProperties", self.schemas["Row"])

    def test_a_chosen_name_loses_its_namespaces_and_brackets(self):
        self.assertEqual(self.type_of("Catalog", "rows"), "Page_Row")

    def test_structs_of_one_name_get_their_namespaces_and_templates_get_numbers(self):
        for field, page, side, member in [("left", "Page", "north", "is_new"),
                                          ("right", "Page_2", "south", "name")]:
            self.assertEqual(self.type_of("Catalog", field), page)
            item = self.schemas[page]["properties"]["elements"]["items"]["$ref"]
            self.assertEqual(item, f"{PREFIX}clashing_{side}_Item")
            self.assertEqual(self.schemas[item.removeprefix(PREFIX)]["required"], [member])

    def test_enums_of_one_name_get_numbers(self):
        for field, name, value in [("top", "Color", "red"), ("bottom", "Color_2", "blue")]:
            self.assertEqual(self.type_of("Catalog", field), name)
            self.assertEqual(self.schemas[name]["anyOf"][0]["enum"], [value])

    def test_the_gateway_keeps_the_name_of_its_problems(self):
        self.assertEqual(self.type_of("Catalog", "problem"), "clashing_Problem")
        self.assertIn("may_be_applied", self.schemas["Problem"]["required"])


if __name__ == "__main__":
    unittest.main()
