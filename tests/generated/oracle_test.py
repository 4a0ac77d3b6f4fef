#!/usr/bin/env python3
"""Checks that the oracle refuses wrong diagnostics, and that the generator covers its catalogs."""

import itertools
import sys
import unittest

import nestings
from catalog import AWKWARD, INT
from generator import Generator, simpler_structs
from model import REFUSED, SUPPORTED, Field, Struct, Wrapped, path_to_fault, types_in
from oracle import by_case, diagnostics_in, problem_of
from round_trips import CATALOGS

PATH = [("Case7", 2), ("Case7Part1", 1)]
REFUSAL = """a.hpp: In instantiation of 'no<Case7, casty::field<2>, Case7Part1, casty::field<1> >':
a.hpp:1:2: error: static assertion failed: casty::wire: a fact; a remedy
"""
LOSS = """a.hpp: In instantiation of 'field_is_not_adapted<Case7Part1, casty::field<1> >':
a.hpp:1:2: error: static assertion failed: casty::wire: a fact; a remedy
"""
DEPRECATION = "a.hpp:1:2: warning: 'f<Case7Part1, casty::field<1>>' is deprecated: casty::wire: a\n"
OTHER_ERROR = "a.hpp:3:4: error: no matching function\n"


def problem(output, outcomes):
    return problem_of(by_case(diagnostics_in(output))[7], outcomes, PATH)


def structs(seed, count):
    cases = Generator(seed, CATALOGS["awkward"], reuse=1)
    return [case.struct for case in itertools.islice(cases, count)]


class Tests(unittest.TestCase):
    def test_one_diagnostic_that_names_the_field_passes(self):
        self.assertEqual(problem(REFUSAL, REFUSED), "")
        self.assertEqual(problem(LOSS, REFUSED), "")

    def test_a_diagnostic_of_another_kind_fails(self):
        self.assertIn("in place of", problem(DEPRECATION, SUPPORTED))
        self.assertIn("in place of", problem(DEPRECATION, REFUSED))

    def test_an_error_of_another_library_fails(self):
        self.assertIn("not from", problem(REFUSAL.replace("casty::wire", "cereal"), REFUSED))

    def test_a_second_error_fails(self):
        self.assertIn("more than one", problem(REFUSAL + OTHER_ERROR, REFUSED))

    def test_a_wrong_position_in_any_step_fails(self):
        self.assertIn("does not name", problem(REFUSAL.replace("<1>", "<11>"), REFUSED))
        self.assertIn("does not name", problem(REFUSAL.replace("<2>", "<1>"), REFUSED))
        self.assertIn("does not name", problem(LOSS.replace("<1>", "<2>"), REFUSED))

    def test_a_note_assigns_its_error_to_a_case(self):
        output = REFUSAL + OTHER_ERROR + "b.cpp:5:6: note: in instantiation of 'f<Case8>'\n"
        self.assertEqual(list(by_case(diagnostics_in(output))), [7, 8])

    def test_the_path_leads_through_containers(self):
        inner = Struct((Field(INT, nestings.UNSUPPORTED_FORMS[0]),))
        outer = Struct((Field(INT), Field(Wrapped(nestings.CONTAINERS[0], inner))))
        self.assertEqual(path_to_fault(outer), [(outer, 2), (inner, 1)])
        self.assertIn(inner, simpler_structs(outer))

    def test_a_seed_determines_the_structs(self):
        self.assertEqual(structs(1, 20), structs(1, 30)[:20])
        self.assertNotEqual(structs(1, 20), structs(2, 20))

    def test_the_first_structs_contain_each_entry(self):
        first = structs(3, len(CATALOGS["awkward"]))
        self.assertFalse(set(AWKWARD).difference(*map(types_in, first)))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(failed > 0)
