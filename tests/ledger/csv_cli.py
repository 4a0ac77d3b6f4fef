#!/usr/bin/env python3
"""Runs the ledger on files as people and spreadsheets save them, and reads the files it writes.

usage: csv_cli.py LEDGER [TEST...]
"""

import contextlib
import csv
import gzip
import io
import random
import shutil
import subprocess
import unicodedata

import ledger_cli
from ledger_cli import DATA, HEADER, TIMEOUT, LedgerTest, values_of

COLUMNS = ["id", "kind", "account", "amount_cents", "other_account"]
ROWS = [
    ["1", "deposit", "anna", "90000", ""],
    ["2", "deposit", "Zoë Ott", "70", ""],
    ["3", "transfer", "anna", "1500", "Zoë Ott"],
    ["4", "withdraw", "Zoë Ott", "20", ""],
]
TABLE = [COLUMNS, *ROWS]
BALANCES = {"anna": 88500, "Zoë Ott": 1550}


def written(rows, **dialect):
    text = io.StringIO()
    csv.writer(text, **{"lineterminator": "\n", **dialect}).writerows(rows)
    return text.getvalue()


def rows_in(content):
    return list(csv.reader(io.StringIO(content.decode(), newline=""), strict=True))


CLEAN = written(TABLE)
QUOTED = written(TABLE, quoting=csv.QUOTE_ALL)
FORMS = {
    "quotes": QUOTED,
    "one name in quotes": CLEAN.replace("anna", '"anna"', 1),
    "spaces": CLEAN.replace(",", " , "),
    "spaces around quotes": QUOTED.replace(",", " , "),
    "spaces in quotes": QUOTED.replace("anna", " anna ", 1),
    "semicolons": written(TABLE, delimiter=";"),
    "tabs": written(TABLE, delimiter="\t", quoting=csv.QUOTE_ALL),
    "bars": written(TABLE, delimiter="|"),
    "sep line": "sep=;\n" + written(TABLE, delimiter=";"),
    "header in capitals": written([[name.upper() for name in COLUMNS], *ROWS]),
    "header in words": written([["Id", "Kind", "Account", "Amount\nCents", "otherAccount"], *ROWS]),
    "reversed columns": written(row[::-1] for row in TABLE),
    "further columns": written(["", *row, 'a "note",\nin two lines'] for row in TABLE),
    "separator after each row": CLEAN.replace("\n", ",\n"),
    "separator after the header": CLEAN.replace("\n", ",\n", 1),
    "separators after the data": written([COLUMNS, *([*row, "", ""] for row in ROWS)]),
    "separators after notes": written([[*COLUMNS, "note"], *([*row, "7", ""] for row in ROWS)]),
    "separators after reversed rows": written([COLUMNS[::-1], *([*row[::-1], ""] for row in ROWS)]),
    "notes in Windows-1252": CLEAN.encode().replace(b"\n", ",Gebühr\n".encode("cp1252")),
    "plus signs": CLEAN.replace("\n3", "\n+3").replace("1500", "+1500.0"),
    "repeated header": written([*TABLE[:3], COLUMNS, *ROWS[2:]]),
    "joined files": written(TABLE[:3])
    + "\ufeff"
    + written((row[::-1] for row in [COLUMNS, *ROWS[2:]]), delimiter=";", quoting=csv.QUOTE_ALL),
    **{
        f"{word} for no account": CLEAN.replace(",\n", f",{word}\n")
        for word in ("NULL", "null", "\\N", "NA", "#N/A", "NaN", "None", "-")
    },
    "no empty last cell": CLEAN.replace(",\n", "\n"),
    "titles": '# export\n"Account, id",,\n"open\n\n' + CLEAN,
    "most titles": "title\n" * 100 + CLEAN,
    "blank rows": CLEAN.replace("\n", '\n\n \t\n,,,,\n"",\u00a0\n'),
    "CR": CLEAN.replace("\n", "\r"),
    "CR CR LF": CLEAN.replace("\n", "\r\r\n"),
    "mixed line ends": CLEAN.replace("\n", "\r\n", 2),
    "kinds in capitals": CLEAN.replace("deposit", "Deposit").replace("transfer", "TRANSFER"),
    "zero fractions": CLEAN.replace(",deposit", ".0,deposit").replace("1500", '"1500,00"'),
    "decomposed name": CLEAN.replace("ë", unicodedata.normalize("NFD", "ë"), 1),
    "invisible characters": CLEAN.replace(" ", "\u00a0", 1).replace("anna", "anna\u200b", 1),
}


class CsvTest(LedgerTest):
    def settle(self, content, *options, code=0):
        self.put("in.csv", content if isinstance(content, bytes) else content.encode())
        done = self.ledger("run", "in.csv", "--balances", "out.csv", "--verify", *options)
        self.assert_exit(done, code)
        return done

    def balances(self):
        rows = rows_in((self.folder / "out.csv").read_bytes())
        return {account: int(cents) for account, cents in rows[1:]}

    def rejects(self):
        path = self.folder / "in.csv.rejects.csv"
        return rows_in(path.read_bytes())[1:] if path.exists() else []

    def reasons(self):
        return [(int(number), reason) for number, reason, _ in self.rejects()]


class Forms(CsvTest):
    def test_each_form_gives_the_result_of_the_clean_file(self):
        encoded = {
            f"{encoding}, mark {mark!r}": (mark + FORMS["tabs"]).encode(encoding)
            for encoding in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be")
            for mark in ("", "\ufeff")
        }
        for name, content in {**FORMS, **encoded}.items():
            with self.subTest(name):
                self.settle(content)
                self.assertEqual((self.balances(), self.rejects()), (BALANCES, []))

    def test_random_tables_of_another_writer_are_read(self):
        for seed in range(24):
            generator = random.Random(seed)
            order = generator.sample(range(6), 6)
            table, expected = [[*COLUMNS, "note"]], {}
            for number in range(1, 3000):
                name = "a" + "".join(generator.choices('",;| é', k=3)) + generator.choice('z"')
                note = "".join(generator.choices('",;\t\r\n x', k=generator.randrange(9)))
                table.append([number, "deposit", name, number, "", note])
                expected[name] = expected.get(name, 0) + number
            text = written(
                ([row[column] for column in order] for row in table),
                delimiter=",;\t|"[seed % 4],
                lineterminator=["\n", "\r\n", "\r"][seed % 3],
                quoting=csv.QUOTE_MINIMAL if seed % 3 == 1 else csv.QUOTE_NONNUMERIC,
            )
            with self.subTest(seed=seed):
                self.settle(text.encode(generator.choice(["utf-8", "utf-16"])))
                self.assertEqual((self.balances(), self.rejects()), (expected, []))


class Accounts(CsvTest):
    JOURNAL = None

    def transfer_to(self, names, missing=""):
        rows = [[number, "transfer", "70", 1, name] for number, name in enumerate(names, 2)]
        return self.settle(written([COLUMNS, [1, "deposit", "70.0", 100, missing], *rows]))

    def test_a_number_with_a_zero_fraction_is_the_account_of_the_number(self):
        self.transfer_to(["4711", "4711.0", "4711,00", "4711.000", "4711.000000", "70.0"])
        self.assertEqual(self.balances(), {"70": 95, "4711": 5})
        self.assertEqual(self.reasons(), [(8, "same_account")])
        self.assertEqual(self.ledger("balance", "in.csv", "4711.0").stdout, b"5\n")

    def test_similar_names_stay_unchanged(self):
        names = ["47.10", "047.0", "4.000", "47.", "v1.0", "1.0.0", "12E45", "9" * 20, "NA", "Null"]
        self.transfer_to(names)
        self.assertEqual(self.balances(), {"70": 90, **dict.fromkeys(names, 1)})

    def test_a_number_that_may_be_rounded_is_rejected(self):
        done = self.transfer_to(["7.5E+12", "7,5E+12", "7e+16", "7.5E12", "9" * 16 + ".0"])
        self.assertEqual(self.reasons(), [(line, "rounded_account") for line in range(3, 8)])
        self.assertIn(b"export the column as text", done.stderr)

    def test_a_missing_value_does_not_receive_money(self):
        self.transfer_to(["NA", "NULL", "NaN", "#N/A", "#REF!"], missing="NA")
        self.assertEqual(self.reasons(), [(line, "bad_other_account") for line in range(3, 8)])


class Refusals(CsvTest):
    def test_a_split_value_is_not_taken_for_a_separator_at_the_end(self):
        header = written([[*COLUMNS, "note"]])
        split = "5,transfer,a,1,500,b,\n6,transfer,a,1,Ott, Zoë,\n"
        for above in ("", "1,deposit,a,9,,\n", "1,deposit,a,9,,\n2,deposit,a,9,,,\n"):
            with self.subTest(above):
                self.settle(header + above + split + "7,deposit,a,9,,\n")
                self.assertEqual([reason for _, reason in self.reasons()], ["column_count"] * 2)

    def test_rows_with_the_newest_first_are_refused_and_can_be_sorted(self):
        for settled in (0, 2):
            with self.subTest(settled=settled):
                journal = ("--journal", f"sqlite:{settled}")
                above = written([COLUMNS, *ROWS[:settled]])
                self.settle(above, *journal)
                done = self.settle(above + written(ROWS[settled:][::-1]), *journal, code=2)
                self.assert_error(done, f"line {settled + 3} has the id 3 after 4; sort the rows")
                self.settle(CLEAN, *journal)
                self.assertEqual(self.balances(), BALANCES)

    def test_an_incomplete_further_header_is_refused_and_can_be_corrected(self):
        content = CLEAN + "id,kind,{},amount_cents,account\n5,transfer,bert,500,anna\n"
        done = self.settle(content.format("to"), "--journal", "sqlite:j", code=2)
        self.assert_error(done, "line 6 (id,kind,to,amount_cents,account) is a header")
        self.settle(content.format("other_account"), "--journal", "sqlite:j")
        self.assertEqual(self.balances(), {**BALANCES, "anna": 88000, "bert": 500})

    def test_a_name_with_a_line_break_rejects_its_whole_row(self):
        self.settle(CLEAN + '5,transfer,anna,1,"bert\n6,deposit,anna,1,\nx"\nwrong\n')
        self.assertEqual(self.balances(), BALANCES)
        self.assertEqual(self.reasons(), [(6, "bad_other_account"), (9, "column_count")])

    def test_a_stray_quote_rejects_only_its_line(self):
        self.settle(CLEAN + '5,deposit,"anna,1,\n6,deposit,"bert",2,\n7,transfer,anna,1,"bert\n')
        self.assertEqual(self.balances(), {**BALANCES, "bert": 2})
        self.assertEqual(self.reasons(), [(6, "bad_quotes"), (8, "bad_quotes")])

    def test_an_ambiguous_amount_is_rejected_with_its_cause(self):
        for amount in ("1.000", '"1,000"', "12.5", "1 000", "1E+05", "12 EUR", "-5", ".0"):
            with self.subTest(amount):
                done = self.settle(CLEAN + f"5,deposit,anna,{amount},\n")
                self.assertEqual(self.reasons(), [(6, "bad_amount")])
                self.assertIn(b"line 6 is rejected as bad_amount: amount_cents must", done.stderr)

    def test_a_separator_in_an_amount_does_not_move_cells(self):
        header = "id,kind,other_account,account,amount_cents,note\n1,deposit,,anna,7,\n"
        self.settle(header + "2,deposit,,anna,1,500,\n3,deposit,,anna,1\n")
        self.assertEqual(self.reasons(), [(3, "column_count"), (4, "column_count")])

    def test_text_without_a_column_name_rejects_its_row(self):
        header = "id,kind,account,other_account,amount_cents,\n1,deposit,anna,,7,\n"
        self.settle(header + "2,deposit,anna,,1,000\n")
        self.assertEqual((self.balances(), self.reasons()), ({"anna": 7}, [(3, "column_count")]))

    def test_ditto_marks_do_not_hide_a_transaction(self):
        header = "id,kind,account,amount_cents,other_account,note\n1,deposit,a,5,,rent\n"
        done = self.settle(header + '2,deposit,b,5,,"\n3,deposit,c,5,,"\n4,deposit,d,5,,\n')
        self.assertEqual(self.reasons(), [(3, "bad_quotes")])
        self.assertIn(b"before the next transaction", done.stderr)

    def test_a_file_that_is_cut_within_an_amount_does_not_book_it(self):
        self.settle(CLEAN + "5,deposit,anna,10")
        self.assertEqual((self.balances(), self.reasons()), (BALANCES, [(6, "column_count")]))

    def test_a_legacy_encoding_is_named(self):
        self.assertIn(b"save the file as CSV UTF-8", self.settle(CLEAN.encode("cp1252")).stderr)

    def test_an_unusable_file_is_refused_with_its_cause(self):
        for content, cause in (
            (CLEAN.replace("amount_cents", "amount").encode(), ") lacks amount_cents;"),
            (written([*row, row[2]] for row in TABLE).encode(), "column account more than once"),
            (b"9,deposit,anna,1,\n" + HEADER, "line 1 is a transaction"),
            (b"9,deposit,anna,+1,NULL\n" + HEADER, "line 1 is a transaction"),
            (b"title\n" * 101 + HEADER, "no header in its first 101 rows"),
            (b"PK\x03\x04\x14\x00", "save the sheet as CSV"),
            (gzip.compress(HEADER), "gzip"),
        ):
            with self.subTest(cause):
                self.assert_error(self.settle(content, code=2), "cannot use in.csv", cause)
                self.assertEqual(self.files(), ["in.csv"])

    def test_a_cluster_refuses_a_wrong_header_before_it_creates_a_journal(self):
        done = self.settle("a,b\n", "--nodes", 3, "--journal", "sqlite:nodes", code=2)
        self.assert_error(done, "no header")
        self.assertEqual(self.files(), ["in.csv"])

    def test_a_file_whose_lines_are_all_rejected_fails_and_can_be_corrected(self):
        old = self.put("out.csv", b"old")
        done = self.settle(HEADER + b"1,deposit,anna,9.99,\n", "--journal", "sqlite:j", code=2)
        self.assertIn(b"all its lines are rejected", done.stderr)
        self.assertEqual((old.read_bytes(), self.reasons()), (b"old", [(2, "bad_amount")]))
        self.settle(CLEAN, "--journal", "sqlite:j")
        self.assertEqual(self.balances(), BALANCES)

    def test_endless_input_is_refused_at_a_limit(self):
        for front, repeated, cause in (
            (b"", b"\0", "line 1 has more than 65536 bytes"),
            (b"\xff\xfe", b"x\0", "line 1 has more than 65536 bytes"),
            (b"", b"title\n", "no header in its first 101 rows"),
            (b'"', b"\n", "no header in its first 1048576 bytes"),
            (HEADER + b'1,"', b"x", "line 2 does not end within 16777216 bytes"),
        ):
            with self.subTest(cause):
                process = self.start("run", "-", "--workers", 1, stdin=subprocess.PIPE, bufsize=0)
                with contextlib.suppress(BrokenPipeError):
                    process.stdin.write(front)
                    for _ in range(512):  # the input stays open
                        process.stdin.write(repeated * 65536)
                self.assertEqual(process.wait(TIMEOUT), 2)
                self.assertIn(cause, process.stderr.read().decode())


class WrittenFiles(CsvTest):
    JOURNAL = None

    def test_names_are_quoted_and_formulas_stay_text(self):
        names = ["=2*3", "+a", "-b", "@c", "Ott, Zoë", 'a "b"']
        shown = ["'=2*3", "'+a", "'-b", "'@c", "Ott, Zoë", 'a "b"']
        transfers = [[number, "transfer", "anna", 1, name] for number, name in enumerate(names, 2)]
        self.settle(written([COLUMNS, ROWS[0], *transfers]) + '=A1,"x"\n')

        history = rows_in(self.ledger("history", "in.csv", "anna").stdout)
        self.assertEqual([row[3] for row in history[2:]], shown)
        self.assertEqual(self.balances(), {"anna": 89994, **dict.fromkeys(shown, 1)})
        self.assertEqual(self.rejects(), [["9", "column_count", '\'=A1,"x"']])

    def test_a_name_is_looked_up_in_any_unicode_form(self):
        self.settle(CLEAN)
        self.assertEqual(self.ledger("balance", "in.csv", "Zoe\u0308 Ott").stdout, b"1550\n")


class Journals(CsvTest):
    JOURNAL = None

    def test_a_file_that_grows_by_lines_is_settled_once(self):
        for form, encoding in (("further columns", "utf-16"), ("CR", "utf-8")):
            rows = FORMS[form].replace('lines"\n', 'lines"\n\0').replace("\r", "\r\0").split("\0")
            for count in range(1, len(rows) + 1):
                self.settle("".join(rows[:count]).encode(encoding), "--journal", f"sqlite:{form}")
            self.assertEqual(self.balances(), BALANCES)
            self.assert_exit(self.ledger("verify", "in.csv", "--journal", f"sqlite:{form}"), 0)

    def test_appended_text_that_changes_a_settled_line_is_an_error(self):
        for last, appended in (("5,deposit,anna,10", "\n"), ('5,deposit,"anna\n', '",1,\n')):
            with self.subTest(last):
                self.settle(CLEAN + last, "--fresh")
                self.assert_error(self.settle(CLEAN + last + appended, code=2), "has changed")

    def earlier_journal(self, name, rules="verbatim"):
        """Copies a journal whose lines were read by earlier rules, and returns its input."""
        stored = DATA / rules / name
        shutil.copy(f"{stored}.journal.sqlite", self.folder / "in.csv.journal.sqlite")
        content = self.put("in.csv", stored.read_bytes()).read_text()
        self.assertIn(("verified", "yes"), values_of(self.ledger("verify", "in.csv").stdout))
        return content

    def test_an_earlier_journal_with_quotes_in_names_keeps_its_rules(self):
        content = self.earlier_journal("odd_names.csv")
        for number in (7, 8):
            content += f'{number},deposit,"anna",1,\n'
            self.assertIn(b"in line 3 for part of a name", self.settle(content).stderr)

        expected = {"anna": 696, '"anna"': 52, " bert": 4, '"open': 1, 'closed"': 2}
        self.assertEqual((self.balances(), self.reasons()), (expected, [(7, "unknown_kind")]))
        self.assertEqual(self.ledger("balance", "in.csv", " bert").stdout, b"4\n")
        self.assert_exit(self.ledger("verify", "in.csv"), 0)

    def test_an_earlier_journal_with_plain_names_continues_as_csv(self):
        content = self.earlier_journal("plain_names.csv")
        for number in (4, 5):
            content += f'{number},deposit, "anna",1,\n'
            self.assertIn(b"rejected line 3, which is valid now", self.settle(content).stderr)

        self.assertEqual(self.balances(), {"anna": 698, "bert": 4})
        self.assertEqual(self.reasons(), [(3, "bad_id")])
        self.assert_exit(self.ledger("verify", "in.csv"), 0)

    def test_a_journal_of_the_first_csv_rules_keeps_its_bookings_and_names(self):
        content = self.earlier_journal("exports.csv", "csv_1")
        expected = {"70": 883, "71": 3, "71.0": 100, "7.5E+12": 20, "NULL": 4}
        self.settle(content)
        self.assertEqual(self.balances(), expected)
        rejects = self.rejects()

        # The second header of the file puts the receiver first.
        for row in ("20,transfer,72.0,+30,71.0,\n", "21,transfer,7.5E+12,1,NULL,\n"):
            content += row
            self.assertIn(b"booked line 3, which has another meaning", self.settle(content).stderr)

        expected.update({"71.0": 70, "72": 30, "7.5E+12": 21, "NULL": 3})
        self.assertEqual((self.balances(), self.rejects()), (expected, rejects))
        self.assertEqual(self.ledger("balance", "in.csv", "71.0").stdout, b"70\n")
        self.assert_exit(self.ledger("verify", "in.csv"), 0)

    def test_a_journal_of_two_earlier_releases_continues_after_descending_ids(self):
        content = self.earlier_journal("after_verbatim.csv", "csv_1")
        for number in (10, 11):
            content += f"{number},deposit,anna,+1,NULL\n"
            self.settle(content)

        self.assertEqual(self.balances(), {"anna": 708, "bert": 4})
        self.assert_exit(self.ledger("verify", "in.csv"), 0)


if __name__ == "__main__":
    ledger_cli.main()
