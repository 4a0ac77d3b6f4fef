"""Tests tools/site/lists.py on small trees: what it extracts, refuses and reports.

usage: lists_test.py
"""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/site"))
import lists  # noqa: E402
from cpp_source import Source, Unreadable  # noqa: E402
from finding_kinds import kinds_in  # noqa: E402
from metric_calls import Metric, metrics_in  # noqa: E402

HEADER = """
struct stats { std::array<time_histogram, 4> times; };
struct node_report { metric_list metrics; std::vector<observe::finding> findings; };
"""


def sources(code: str) -> list[Source]:
    return [Source("src/a.hpp", HEADER), Source("src/cluster/admin/b.cpp", code)]


def metrics(body: str) -> list[Metric]:
    return metrics_in(sources(f"void f(metric_list& to) {{\n{body}\n}}"))


def kinds(body: str) -> set[str]:
    return set(kinds_in(sources(f"void f(std::vector<observe::finding>& to) {{\n{body}\n}}")))


class Metrics(unittest.TestCase):
    def test_the_kind_follows_from_the_value_and_the_name(self) -> None:
        found = metrics("""
            to.add({"open", "Open, " "or \\"not\\" (yet."}, {}, std::max<int, int>(1'000, 2));
            to.add({"asks_total", "Asks."}, {{"code", text(a, b)}, {"side", "}"}}, 1);
            to.add({"wait_seconds", "Waits."}, {}, each->times[at]);""")

        expected = [
            Metric("casty_asks_total", "counter", ("code", "side"), "Asks."),
            Metric("casty_open", "gauge", (), 'Open, or "not" (yet.'),
            Metric("casty_wait_seconds", "histogram", (), "Waits."),
        ]
        self.assertEqual(found, expected)

    def test_a_constant_has_the_value_of_its_visible_declaration(self) -> None:
        found = metrics("""
            constexpr metric_info info{"a", "A."};
            const metric_labels labels{{"outer", 1}};
            { const metric_labels labels{{"inner", 1}}; to.add({"b", "B."}, labels, 1); }
            to.add(info, {labels.front(), {"cause", 2}}, 1);""")

        self.assertEqual([each.labels for each in found], [("outer", "cause"), ("inner",)])

    def test_a_parameter_has_the_labels_of_its_callers(self) -> None:
        code = """namespace {
            void g(node_report& to, const metric_labels& labels) {
              to.metrics.add({"a", "A."}, labels, 1);
            }
            }
            void f() { g(report, {{"type", name}}); }"""

        self.assertEqual(metrics_in(sources(code))[0].labels, ("type",))
        with self.assertRaisesRegex(Unreadable, "different labels"):
            metrics_in(sources(code + "void h() { g(report, {}); }"))
        with self.assertRaisesRegex(Unreadable, "unnamed namespace"):
            metrics_in(sources(code.replace("namespace", "namespace casty")))

    def test_comments_strings_and_other_receivers_have_no_metrics(self) -> None:
        found = metrics("""
            // to.add({"a", "A."}, {}, 1);
            log(R"(to.add({"b", "B."}, {}, 1);)");
            measures.failures.add(now, type, reason);
            lanes_->add(now, type, reason);""")

        self.assertEqual(found, [])

    def test_an_unreadable_call_is_refused_with_its_line(self) -> None:
        for body in (
            'to.add({prefix + "a", "A."}, {}, 1);',
            'to.add({"a", help}, {}, 1);',
            'to.add({"a", "A.\\n"}, {}, 1);',
            'to.add({"a", "A."}, labels_of(type), 1);',
            'to.add({"a", "A."}, {{key, 1}}, 1);',
            'metric_labels labels{{"a", 1}}; labels.clear(); to.add({"a", "A."}, labels, 1);',
            "auto& alias = to; alias.add(info_of(type), {}, 1);",
            "report.metrics.add(info_of(type), {}, 1);",
            'constexpr metric_info for_another_file{"a", "A."};',
            'to.add({"a", "A."}, {}, 1); to.add({"a", "Another."}, {}, 1);',
        ):
            with self.subTest(body), self.assertRaisesRegex(Unreadable, r"^\S+/b\.cpp:2: "):
                metrics(body)


class Findings(unittest.TestCase):
    def test_each_way_to_build_a_finding_yields_its_kind(self) -> None:
        found = kinds("""
            constexpr std::string_view constant = "a";
            to.push_back({std::string(constant), "Text."});
            to.insert(to.begin(), {is_due ? "b" : "c", text, false});
            to.emplace_back("d", text);
            report.findings.push_back({.kind = "e", .text = text});
            report.unready = {"f", text};
            const observe::finding named{"g", text};
            const auto add = [&](int count, const char* kind) { to.push_back({kind, text}); };
            add(1, "h");
            const auto make = []() -> observe::finding { return {"i", text}; };
            use(observe::node_report{{{"j", text}}, named, {}});""")

        self.assertEqual(found, set("abcdefghij"))

    def test_a_function_returns_reasons_to_wait(self) -> None:
        code = """
            admin::obstacle admin::one() const { return {"a", text}; }
            std::vector<obstacle> admin::many() const { return {{"b", text}, {"c", text}}; }
            std::vector<obstacle> admin::other() const { return {obstacle{"d", text}}; }"""

        self.assertEqual(set(kinds_in(sources(code))), set("abcd"))

    def test_other_lists_have_no_findings(self) -> None:
        found = kinds("""
            // to.push_back({"a", text});
            json_object({{"b", text}});
            { std::vector<field> to; to.push_back({"c", text}); }""")

        self.assertEqual(found, set())

    def test_an_unreadable_kind_is_refused_with_its_line(self) -> None:
        for body in (
            'to.push_back({"slow_" + part, text});',
            "to.push_back({kind_of(failure), text});",
            "to.push_back({each.reason, text});",
            'std::string kind = "a"; kind += "b"; to.push_back({kind, text});',
            'observe::finding made; made.kind = "a";',
            'to.push_back(observe::finding("a", text));',
            "const auto add = [&](const char* kind) { to.push_back({kind, text}); }; visit(add);",
        ):
            with self.subTest(body), self.assertRaisesRegex(Unreadable, r"^\S+/b\.cpp:2: "):
                kinds(body)


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.write("src/a.cpp", 'void f() { to.add({"open", "A | b."}, {}, 1); }\n')
        self.write("src/b.cpp", 'const observe::finding slow{"slow", "Text."};\n')
        self.write(lists.METRICS_LIST, f"Head\n{lists.BEGIN}{lists.END}Tail\n")
        self.write(lists.METRICS, "| metric | remark |\n|---|---|\n| `open` | `other` |\n")
        self.write(lists.FINDINGS, "| finding | meaning |\n|---|---|\n| `slow` | `other` |\n")

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def page(self) -> str:
        return (self.root / lists.METRICS_LIST).read_text()

    def problems(self, *options: str) -> str:
        errors = io.StringIO()
        with contextlib.redirect_stderr(errors), contextlib.redirect_stdout(io.StringIO()):
            status = lists.main([*options, str(self.root)])
        self.assertEqual(status, 1 if errors.getvalue() else 0)
        return errors.getvalue()

    def test_the_check_names_the_command_and_leaves_an_outdated_list(self) -> None:
        before = self.page()
        self.assertIn("is outdated; run: python3 tools/site/lists.py", self.problems("--check"))
        self.assertEqual(self.page(), before)

    def test_the_command_rewrites_only_the_marked_section(self) -> None:
        self.assertEqual(self.problems(), "")

        self.assertRegex(self.page(), r"(?s)^Head\n<!--.*-->\nTail\n$")
        self.assertIn("| `casty_open` | gauge | | A \\| b. |\n", self.page())
        self.assertEqual(self.problems("--check"), "")

    def test_a_page_without_marks_is_not_overwritten(self) -> None:
        self.write(lists.METRICS_LIST, "Text\n")
        self.assertIn("lacks the marks", self.problems())
        self.assertEqual(self.page(), "Text\n")

    def test_unreadable_code_leaves_the_list_unchanged(self) -> None:
        before = self.page()
        self.write("src/c.cpp", "void g(metric_list& to) { to.add(info_of(a), {}, 1); }")
        self.assertIn("src/c.cpp:1: cannot read 'info_of(a)'", self.problems())
        self.assertEqual(self.page(), before)

    def test_a_remark_on_an_unknown_metric_is_reported(self) -> None:
        self.write(lists.METRICS, "| metric | remark |\n|---|---|\n| `open`, `gone` | |\n")
        self.assertIn("has a row for 'gone'", self.problems())

    def test_a_missing_and_an_unknown_finding_are_reported(self) -> None:
        self.write(lists.FINDINGS, "| finding | meaning |\n|---|---|\n| `gone` | `slow` |")
        problems = self.problems()
        self.assertIn("lacks a row for 'slow' of src/b.cpp:1", problems)
        self.assertIn("has a row for 'gone'", problems)


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len({test.id().split()[0] for test, _ in result.failures + result.errors})
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(not result.wasSuccessful())
