#!/usr/bin/env python3
"""Tests tools/casty-cert: openssl accepts its certificates, and invalid arguments are rejected.

usage: casty_cert_test.py CASTY_CERT
"""

import pathlib
import subprocess
import sys
import tempfile

CASTY_CERT = pathlib.Path(sys.argv[1]).resolve()

# Arguments, expected exit status, and a part of the expected output. The folder `old` contains a CA
# and the node a.
BAD = [
    ([], 2, "required: ca|node|client|revoke"),
    (["ca"], 2, "required: DIR"),
    (["ca", "old"], 1, "old/ca.key is there already; --force"),
    (["ca", "old/ca.pem/x"], 1, "Not a directory"),
    (["ca", "new", "--days", "0"], 2, "'0' is not a number of days"),
    (["ca", "new", "--days", "-1"], 2, "--days"),
    (["ca", "new", "--name", "a\nb"], 2, "is not a valid name"),
    (["node", "old", "b"], 2, "required: --host"),
    (["node", "none", "b", "--host", "b"], 1, "none/ca.pem is not there: begin with"),
    (["node", "old", "a", "--host", "a"], 1, "old/a.key is there already; --force"),
    (["node", "old", "ca", "--host", "a"], 2, "'ca' is not a valid name"),
    (["node", "old", "../b", "--host", "a"], 2, "'../b' is not a valid name"),
    (["node", "old", "b", "--host", "a:1"], 1, "'a:1' is not a host name"),
    (["node", "old", "b", "--host", "fe80::1%eth0"], 1, "or an IP address"),
    (["node", "old", "b", "--host", "a, IP:1.2.3.4"], 1, "is not a host name"),
    (["node", "old", "b", "--host", ""], 1, "'' is not a host name"),
    (["client", "old", "b", "--host", "b"], 2, "unrecognized arguments: --host"),
    (["client", "old", "a"], 1, "old/a.key is there already; --force"),
    (["client", "old", "ca", "--force"], 2, "'ca' is not a valid name"),
    (["revoke", "old", "b"], 1, "old/b.pem does not exist"),
    (["node", "broken", "b", "--host", "b"], 1, "openssl x509"),
]


def run(folder, *words):
    done = subprocess.run(
        [sys.executable, CASTY_CERT, *words], cwd=folder, capture_output=True, text=True
    )
    return done.returncode, done.stdout + done.stderr


def openssl(folder, *words):
    done = subprocess.run(["openssl", *words], cwd=folder, capture_output=True, text=True)
    return done.stdout + done.stderr


def names_in(folder):
    return {path.name for path in (folder / "old").iterdir()}


def good(folder):
    """Yields the problems of newly created certificates."""
    if run(folder, "ca", "old") != (0, "old/ca.key\nold/ca.pem\n"):
        yield "no CA is made"
    hosts = ["--host", "a.example.org", "--host", "10.0.0.1", "--host", "[::1]"]
    if run(folder, "node", "old", "a", *hosts) != (0, "old/a.key\nold/a.pem\n"):
        yield "no certificate is made"
    if names_in(folder) != {"ca.key", "ca.pem", "a.key", "a.pem"}:
        yield f"other files are there: {names_in(folder)}"
    for key in ("ca.key", "a.key"):
        mode = (folder / "old" / key).stat().st_mode & 0o777
        if mode != 0o600:
            yield f"{key} has the mode {mode:o}"
    verify = ["verify", "-x509_strict", "-CAfile", "old/ca.pem", "-purpose"]
    for purpose in ("sslserver", "sslclient"):
        if openssl(folder, *verify, purpose, "old/a.pem") != "old/a.pem: OK\n":
            yield f"openssl does not take the certificate for an {purpose}"
    text = openssl(folder, "x509", "-in", "old/a.pem", "-noout", "-text")
    for word in ("P-256", "DNS:a.example.org, IP Address:10.0.0.1, IP Address:0:0:0:0:0:0:0:1"):
        if word not in text:
            yield f"'{word}' is not in the certificate"


def of_client(folder):
    """Yields the problems of the certificate of a client."""
    if run(folder, "client", "old", "web") != (0, "old/web.key\nold/web.pem\n"):
        yield "no certificate of a client is made"
    verify = ["verify", "-x509_strict", "-CAfile", "old/ca.pem", "-purpose"]
    for purpose, result in (("sslclient", ": OK"), ("sslserver", "certificate purpose")):
        if result not in openssl(folder, *verify, purpose, "old/web.pem"):
            yield f"the certificate of a client has the wrong result for an {purpose}"
    names = openssl(folder, "x509", "-in", "old/web.pem", "-noout", "-ext", "subjectAltName")
    if names.partition("\n")[2].split() != ["email:client@casty.invalid"]:
        yield f"the certificate of a client has the names {names}"


def forced(folder):
    """Yields the problems of certificates that replace existing ones."""
    before = (folder / "old" / "a.pem").read_text()
    run(folder, "node", "old", "a", "--host", "a", "--days", "2", "--force")
    if (folder / "old" / "a.pem").read_text() == before:
        yield "--force does not make another"
    soon = ["x509", "-in", "old/a.pem", "-noout", "-checkend"]
    if "will not expire" not in openssl(folder, *soon, "86400"):
        yield "a certificate of two days ends within one"
    if "will expire" not in openssl(folder, *soon, "172801"):
        yield "a certificate of two days lasts longer"


def revoked(folder):
    """Yields the problems of lists of revoked certificates."""
    run(folder, "node", "old", "b", "--host", "b")
    verify = ["verify", "-crl_check", "-CAfile", "old/ca.pem", "-CRLfile", "old/ca.crl"]
    for name, valid in ((None, {"a", "b"}), ("a", {"b"}), ("b", set())):
        words = ["revoke", "old"] if name is None else ["revoke", "old", name]
        if run(folder, *words) != (0, "old/ca.revoked\nold/ca.crl\n"):
            yield f"no list is written for {name}"
        for each in ("a", "b"):
            if (openssl(folder, *verify, f"old/{each}.pem") == f"old/{each}.pem: OK\n") != (
                each in valid
            ):
                yield f"after the revocation of {name}, {each} is wrong"


def two_authorities(folder):
    """Yields the problems of the lists of two authorities that have the same name."""
    for ca in ("first", "second"):
        run(folder, "ca", ca)
        run(folder, "node", ca, "a", "--host", "a")
        run(folder, "revoke", ca)
    for kind in ("pem", "crl"):
        texts = [(folder / ca / f"ca.{kind}").read_text() for ca in ("first", "second")]
        (folder / f"both.{kind}").write_text("".join(texts))
    verify = ["verify", "-crl_check", "-CAfile", "both.pem", "-CRLfile", "both.crl"]
    for each in ("first/a.pem", "second/a.pem"):
        if openssl(folder, *verify, each) != f"{each}: OK\n":
            yield f"beside another authority of the same name, {each} is refused"


def short_authority(folder):
    """Yields the problems of certificates that outlast their authority."""
    run(folder, "ca", "short", "--days", "10")
    for days, warns in (("5", False), ("20", True)):
        status, output = run(folder, "client", "short", "c" + days, "--days", days)
        if status != 0 or ("expires before the new certificate" in output) != warns:
            yield f"a certificate of {days} days gives status {status} and\n{output}"


def main():
    wrong = []
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        wrong += good(folder)
        (folder / "broken").mkdir()
        for part in ("ca.pem", "ca.key"):
            (folder / "broken" / part).write_text("nothing")
        before = names_in(folder)
        for words, wanted, word in BAD:
            status, output = run(folder, *words)
            if status != wanted or word not in output or "Traceback" in output:
                wrong.append(f"{words}: status {status}, no '{word}' in\n{output}")
        if names_in(folder) != before or (folder / "new").exists():
            wrong.append("calls that fail leave files")
        wrong += of_client(folder)
        wrong += forced(folder)
        wrong += revoked(folder)
        wrong += two_authorities(folder)
        wrong += short_authority(folder)
    print("\n".join(wrong))
    cases = len(BAD) + 7
    print(f"{cases - min(len(wrong), cases)} passed, {len(wrong)} failed")
    sys.exit(bool(wrong))


main()
