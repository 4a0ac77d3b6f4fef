#!/usr/bin/env python3
"""Runs casty cluster export, import, resume and status, and casty entities, on real nodes.

usage: transfers_cli.py CASTY MOVING_NODE [ARGUMENTS OF UNITTEST]
"""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import unittest
import urllib.parse

from moving_service import TIMEOUT, Model, Service, ServiceTest, wait_until


class Transfers(ServiceTest):
    def assert_refused(self, service, text, *words):
        done = service.casty("cluster", *words, status=1)
        self.assertIn(text, done.stderr)
        self.assertEqual(done.stdout, "")

    def assert_closed(self, service, line, remedy):
        def names_remedy():
            reply = service.reply(line)
            self.assertTrue(reply.startswith("failed:"), reply)
            return remedy in reply

        wait_until(f"'{line}' names the remedy", names_remedy)
        wait_until(
            "the status names it", lambda: remedy in service.casty("cluster", "status").stdout
        )

    def exported(self):
        """Writes the file `archive`, and returns its model."""
        model = Model(self)
        source = Service(self, "pinned").start()
        model.write(source, "first")
        source.casty("cluster", "export", "archive")
        source.kill()
        return model

    def waiting_export(self):
        """The export waits for the shards of the second node."""
        service = Service(self, "pinned", nodes=2).start(nodes=[0])
        command = self.begin("cluster", "export", "archive")
        self.assertEqual(command.stderr.readline(), "preparing the shards\n")
        return service, command

    def test_wrong_usage_exits_with_2(self):
        for line in (
            "export", "export a b", "export a --skip", "export a --skip --final", "import",
            "import a --final", "import a --rename b", "import a --rename =b",
            "import a --rename b=",
            "import a --rename b=c --rename b=d", "resume a", "retire accounts",
        ):
            self.casty("cluster", *line.split(), status=2)
        self.casty("cluster", "import", "a", "--skip-names", "", status=2)
        for each in ("export", "import", "resume", "retire", "status"):
            self.assertIn(
                f"usage: casty cluster {each}", self.casty("cluster", each, "--help").stdout
            )

    def test_a_backup_restores_its_moment_with_greater_tokens(self):
        path = "my bank+50%?&=#ü.archive"
        model = Model(self)
        source = Service(self, "replicated", data=("stored", "memory")).start()
        model.write(source, "first")
        done = source.casty("cluster", "export", path)
        self.assertRegex(
            done.stdout, r"^exported entities: [1-9].*\nlongest pause of writes: \d+ ms\n$"
        )
        self.assertIn(done.stdout, source.casty("cluster", "status").stdout)
        self.assert_refused(source, "exists", "export", path)
        self.assert_refused(source, "No such file", "export", "missing/archive")
        self.assert_refused(source, "awaits_import", "import", path)
        source.casty("cluster", "export", "a" * 70_000, status=2)
        source.ask("deposit 0 later")
        model.tokens = {each: int(source.ask(f"{each} add later")[1]) for each in source.data}
        source.kill()

        target = Service(self, "replicated", data=source.data, awaits_import=True).start()
        self.assert_closed(target, "try 0", "casty cluster import")
        self.assert_refused(target, "waits for an import", "export", "empty")
        result = target.json("import", path)

        self.assertEqual(result["paths"], [str(self.folder / path)])
        self.assertGreater(result["snapshots"], 0)
        model.check(target)
        model.write(target, "second")
        self.assertIn("NOTE An earlier command", target.casty("cluster", "import", path).stdout)
        model.check(target)

    def test_a_final_export_closes_the_shards_until_resume(self):
        model = Model(self)
        service = Service(self, "replicated", 3, data=("stored",)).start()
        model.write(service, "first")

        self.assertIn("stay closed", service.casty("cluster", "export", "--final", "a").stderr)
        self.assert_closed(service, "try 0", "casty cluster resume")
        self.assert_closed(service, "stored try", "casty cluster resume")
        service.stop()
        self.assert_closed(service.start(), "try 0", "casty cluster resume")
        service.ask("tell 0 waiting")
        model.notes["0"].append("waiting")
        service.casty("cluster", "resume")

        model.check(service)
        model.write(service, "second")

    def test_entities_lists_all_pages_without_control_characters(self):
        service = Service(self, "replicated").start()
        self.assertEqual(self.casty("entities", "accounts").stdout, "")
        plain = [*map(str, range(1100)), "ü%41"]
        for each in plain:
            service.ask(f"tell {each} first")
        for each in plain:
            service.ask(f"notes {each}")
        service.ask("deposit a\x1b[2J first")

        lines = self.casty("entities", "accounts").stdout.splitlines()
        objects = self.casty("entities", "accounts", "--json").stdout.splitlines()

        self.assertCountEqual(lines, [*plain, r"a\x1B[2J"])
        keys = [urllib.parse.unquote(json.loads(each)["key"]) for each in objects]
        self.assertCountEqual(keys, [*plain, "a\x1b[2J"])
        self.assertIn("'no such'", self.casty("entities", "no such", status=1).stderr)
        self.casty("entities", status=2)

    def test_an_export_skips_a_type(self):
        service = Service(self, "replicated").start()

        service.casty("cluster", "export", "--skip", "remembered", "a")

        first = self.casty("journal", "check", "--file", "a", "--json").stdout.splitlines()[0]
        self.assertEqual(json.loads(first), {"archive_of": "bank", "types": ["accounts"]})

    def test_an_import_skips_and_renames(self):
        model = self.exported()
        target = Service(self, "replicated", awaits_import=True, name="new-bank").start()
        self.assert_refused(target, "--rename bank=new-bank", "import", "archive")

        target.casty(
            "cluster", "import", "--rename", "bank=new-bank", "--skip", "remembered",
            "--skip-names", "accounts/1", "--skip-names", "accounts/2", "archive",
        )

        model.remembered.clear()
        model.notes.update({each: [] for each in ("1", "10", "11", "2")})
        model.check(target)

    def test_an_import_needs_all_pinned_files_unless_omissions_are_allowed(self):
        source = Service(self, "pinned", nodes=2).start()
        Model(self).write(source, "first")
        source.stop()
        target = Service(self, "pinned", awaits_import=True).start()
        first = str(source.files[0])

        self.assert_refused(target, "in the files of 2 nodes", "import", first)
        done = target.casty("cluster", "import", "--allow-omissions", first)

        self.assertRegex(done.stdout, r"imported entities: [1-9]")

    def test_a_damaged_archive_fails_its_check_and_its_import(self):
        model = self.exported()
        self.assertIn("checksums match", self.casty("journal", "check", "--file", "archive").stdout)
        target = Service(self, "replicated", awaits_import=True).start()
        other_note = "bytes = other_note(bytes)"  # the value can still be decoded
        for change, text in (
            (f"UPDATE events SET {other_note}", "checksums"),
            (f"UPDATE snapshots SET {other_note}", "checksums"),
            (
                "DELETE FROM events WHERE position = (SELECT max(position) FROM events)",
                "incomplete",
            ),
        ):
            shutil.copy(self.folder / "archive", self.folder / "damaged")
            with contextlib.closing(sqlite3.connect(self.folder / "damaged")) as file, file:
                file.create_function(
                    "other_note", 1, lambda old: old.replace(b"first-0", b"first-x")
                )
                file.execute(change)
            self.assertIn(
                text, self.casty("journal", "check", "--file", "damaged", status=1).stderr
            )
            self.assert_refused(target, text, "import", "damaged")
        (self.folder / "short").write_bytes((self.folder / "archive").read_bytes()[:-4096])
        self.casty("journal", "check", "--file", "short", status=1)
        self.assert_refused(target, "short", "import", "short")
        self.assert_refused(target, "No such file", "import", "missing")

        target.casty("cluster", "import", "archive")
        model.check(target)

    def test_a_paused_import_serves_its_data_and_shows_the_pause_until_resume(self):
        model = self.exported()
        target = Service(self, "replicated", awaits_import=True).start()

        def shows_pause():
            return "An import has paused" in target.casty("cluster", "status").stdout

        printed = target.casty("cluster", "import", "--paused", "archive").stdout

        self.assertRegex(printed, "(?s)^imported entities.*own lists.*casty cluster resume")
        model.check(target)
        wait_until("the status has the pause", shows_pause)
        shown = target.casty("entity", "accounts", "0", "--work")
        self.assertIn("An import has paused", shown.stderr)
        self.assertIn("projections run", target.casty("cluster", "resume").stdout)
        wait_until("the pause ends", lambda: not shows_pause())

    def piped(self, service, *words, **streams):
        command = [self.tool, "cluster", *words, "--node", service.addresses[0]]
        environment = {**self.environment, "TMPDIR": str(self.folder)}
        return subprocess.run(command, env=environment, check=True, timeout=TIMEOUT, **streams)

    def test_an_archive_passes_through_the_standard_output_and_input(self):
        model = Model(self)
        source = Service(self, "pinned").start()
        model.write(source, "first")

        done = self.piped(source, "export", "-", capture_output=True)
        source.kill()
        target = Service(self, "replicated", awaits_import=True).start()
        self.piped(target, "import", "-", input=done.stdout, capture_output=True)

        self.assertIn(b"exported entities: ", done.stderr)
        self.assertEqual(list(self.folder.glob("casty-transfer*")), [])
        model.check(target)

    def test_a_node_with_a_private_folder_gives_its_files_to_the_caller(self):
        # systemd does that to the temporary folders of a service.
        (self.folder / "private").mkdir()
        mount = f'mount -t tmpfs own {self.folder}/private; exec "$@"'
        wrapper = ["unshare", "--mount", "sh", "-ec", mount, "sh"]
        if subprocess.run([*wrapper, "true"], capture_output=True).returncode != 0:
            self.skipTest("this user cannot mount")
        model = Model(self)
        source = Service(self, "replicated")
        target = Service(self, "replicated", awaits_import=True)
        source.wrapper = target.wrapper = wrapper
        model.write(source.start(), "first")

        source.casty("cluster", "export", "private/archive")
        source.casty("cluster", "backup", "accounts", "private/file")
        self.assert_refused(source, "exists", "export", "private/archive")
        source.kill()

        self.casty("journal", "check", "--file", "private/file")
        target.start().casty("cluster", "import", "private/archive")
        model.check(target)

    def with_odd_disk(self, *rules):
        """System calls of the node fail or wait."""
        if not shutil.which("strace") or subprocess.call(["strace", "-o/dev/null", "true"]) != 0:
            self.skipTest("strace does not run here")
        service = Service(self, "replicated")
        calls = ",".join(each.split(":")[0] for each in rules)
        service.wrapper = ["strace", "-Df", "--seccomp-bpf", "-o/dev/null", "--trace=" + calls]
        service.wrapper += ["--inject=" + each for each in rules]
        return service.start()

    def test_an_export_needs_no_hard_links(self):
        service = self.with_odd_disk("renameat2:error=EINVAL", "link,linkat:error=EPERM")

        service.casty("cluster", "export", "archive")

        self.casty("journal", "check", "--file", "archive")

    def test_resume_ends_a_final_export_whose_disk_hangs(self):
        service = self.with_odd_disk("renameat2:delay_enter=45s")
        service.ask("deposit 0 first")
        self.begin("cluster", "export", "archive", "--final")
        wait_until("a hint", lambda: "disk may hang" in service.casty("cluster", "status").stdout)

        service.casty("cluster", "resume")

        self.assertEqual(service.ask("deposit 0 second"), ["2"])
        log = service.folders[0] / "log"
        wait_until("the export fails", lambda: "has ended the export" in log.read_text())
        self.assertEqual(list(self.folder.glob("archive*")), [])

    def test_an_export_that_lacks_data_fails_unless_that_is_allowed(self):
        service = Service(self, "replicated").start()
        service.ask("local outside")

        failed = service.casty("cluster", "export", "a", status=1)
        allowed = service.json("export", "b", "--allow-omissions")

        self.assertIn("NOTE Files of the nodes also have events of local actors", failed.stdout)
        self.assertIn("--allow-omissions", failed.stderr)
        self.assertEqual(allowed["omissions"], 1)
        self.casty("journal", "check", "--file", "a")

    def test_a_node_refuses_an_archive_as_its_journal_and_leaves_it_unchanged(self):
        self.exported()
        service = Service(self, "replicated")
        content = (self.folder / "archive").read_bytes()
        service.files[0].write_bytes(content)

        service.start_node(0)

        self.assertEqual(service.processes[0].wait(TIMEOUT), 1)
        self.assertIn("it is an archive, not a journal", (service.folders[0] / "log").read_text())
        self.assertTrue(service.files[0].read_bytes() == content)

    def test_the_check_of_an_archive_needs_no_temporary_folder(self):
        self.exported()
        (self.folder / "line").write_text("\n")

        refused = self.casty("journal", "check", "--file", "line", status=1)
        self.environment["TMPDIR"] = str(self.folder / "missing")

        self.assertIn("not a journal of casty", refused.stderr)
        self.assertIn("checksums match", self.casty("journal", "check", "--file", "archive").stdout)

    def test_retire_asks_first_and_refuses_an_unknown_projection(self):
        service = Service(self, "replicated").start()

        self.assertIn("--yes", service.casty("cluster", "retire", "accounts", "a", status=2).stderr)
        self.assert_refused(service, "no projection 'a&b'", "retire", "accounts", "a&b", "--yes")
        self.assert_refused(service, "no type 'orders'", "retire", "orders", "a", "--yes")

    def test_a_repeated_command_follows_the_interrupted_one(self):
        service, interrupted = self.waiting_export()
        interrupted.kill()
        running = f"Running on this node: export {self.folder}/archive\npreparing the shards\n"
        self.assertIn(running, service.casty("cluster", "status").stdout)
        self.assert_refused(service, "another export", "export", "archive", "--final")
        first = service.json("status")["transfer"]["id"]

        repeated = self.begin("cluster", "export", "archive", "--json")
        self.assertIn("already", repeated.stderr.readline())
        service.start(nodes=[1])

        self.assertEqual(json.loads(self.finish(repeated).stdout)["id"], first)
        self.assertEqual([each.name for each in self.folder.glob("archive*")], ["archive"])

    def temporary_folder(self):
        folder = self.folder / "temporary"
        folder.mkdir()
        self.environment["TMPDIR"] = str(folder)
        return folder

    def test_no_signal_leaves_the_copy_of_a_file(self):
        self.exported()
        folder = self.temporary_folder()
        # The command cannot end by itself, because its output is a full pipe.
        ends = os.pipe2(os.O_NONBLOCK)
        for each in ends:
            self.addCleanup(os.close, each)
        os.write(ends[1], bytes(1 << 24))
        os.set_blocking(ends[1], True)
        words = [self.tool, "journal", "tail", "--file", self.folder / "archive"]

        for number in (signal.SIGTERM, signal.SIGUSR1, signal.SIGKILL):
            command = subprocess.Popen(
                words, env=self.environment, stdout=ends[1], start_new_session=True
            )
            self.addCleanup(command.kill)
            wait_until("the copy exists", lambda: list(folder.glob("*/journal")))
            os.killpg(command.pid, number)

            self.assertEqual(command.wait(TIMEOUT), -number)
            wait_until("the copy is removed", lambda: not os.listdir(folder))

    def test_the_file_of_an_interrupted_export_stays_only_while_the_node_writes_it(self):
        service = Service(self, "pinned", nodes=2).start(nodes=[0])
        folder = self.temporary_folder()
        for line in ("preparing the shards", "already"):
            command = self.begin("cluster", "export", "-")
            self.assertIn(line, command.stderr.readline())
            command.terminate()
            self.finish(command, -signal.SIGTERM)
        self.assertTrue(os.listdir(folder))

        service.start(nodes=[1])

        wait_until("the archive is removed", lambda: not os.listdir(folder))
        self.assertIsNone(service.json("status")["transfer"]["failure"])

    def test_the_death_of_the_node_leaves_no_file_of_an_export_to_a_pipe(self):
        service = Service(self, "pinned", nodes=2).start(nodes=[0])
        folder = self.temporary_folder()
        command = self.begin("cluster", "export", "-")
        self.assertEqual(command.stderr.readline(), "preparing the shards\n")

        service.kill()

        self.finish(command, 1)
        self.assertEqual(os.listdir(folder), [])

    def test_a_command_fails_when_its_node_dies_and_can_be_repeated(self):
        service, command = self.waiting_export()

        service.kill()

        self.assertIn("repeat the command", self.finish(command, 1).stderr)
        (partial,) = self.folder.glob("archive*")
        self.assertIn(
            "incomplete", self.casty("journal", "check", "--file", partial, status=1).stderr
        )
        service.start().casty("cluster", "export", "archive")

    def test_a_command_fails_when_its_node_terminates(self):
        service, command = self.waiting_export()

        self.assertEqual(service.ask("terminate"), ["done"])

        self.assertIn("repeat the command", self.finish(command, 1).stderr)
        self.assertEqual(list(self.folder.glob("archive*")), [])


if __name__ == "__main__":
    Transfers.tool, Transfers.program = map(os.path.abspath, sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)
