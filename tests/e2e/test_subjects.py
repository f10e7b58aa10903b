"""The x509 identity of a client is spelled as Java spells it, and ACLs with the spelling of 0.2.0 go on matching."""

from __future__ import annotations

import pathlib
import random

import pytest

import harness
import wire
from mixed import needs_java
from secured import context, secure_session, secure_settings
from wire import Err, Op

SUBJECTS = 80
ALL = 31
LOST_LETTER = "\ufffd"
LETTERS = "ab1 ,=+<>#;\"\\/.@'\r\t\x7f\u00e4\u00c3\u00a4\u20ac\U0001f511"
TYPES = ("CN", "CN", "O", "OU", "L", "ST", "UID", "street", "title", "GN")
ASCII_TYPES = {"C": "DE", "DC": "a=b", "emailAddress": "a@example.com", "serialNumber": "12+3"}
# Which types of strings OpenSSL may choose: UTF8 alone; or the first that fits of Printable, T61, BMP and UTF8.
STRING_MASKS = ("utf8only", "utf8only", "default", "pkix")


def random_subject(chance: random.Random) -> str:
    def entry() -> str:
        kind = chance.choice([*TYPES, *ASCII_TYPES])
        value = ASCII_TYPES.get(kind) or "".join(chance.choices(LETTERS, k=chance.randint(1, 6)))
        return kind + "=" + "".join("\\" + c if c in "\\/+" else c for c in value)

    return "".join("/" + "+".join(entry() for _ in range(chance.choice((1, 1, 1, 2, 3))))
                   for _ in range(chance.randint(1, 4)))


def x509_ids(link: wire.RawConnection) -> list[str]:
    return [name for scheme, name in link.result(Op.WHO_AM_I) if scheme == "x509"]


def matches(link: wire.RawConnection, path: str, spelling: str) -> bool:
    link.result(Op.CREATE, wire.create(path, b"", [(ALL, "x509", spelling)]))
    return link.call(Op.SET_DATA, wire.set_data(path, b"")).err == Err.OK


@needs_java
def test_generated_subjects_beside_java(seed, certificates, tmp_path):
    chance = random.Random(seed)
    issued = [certificates.authority.issue_as_asked(f"subject{n}", random_subject(chance), chance.choice(STRING_MASKS))
              for n in range(SUBJECTS)]
    printed = harness.run("java", "-XX:TieredStopAtLevel=1", pathlib.Path(__file__).with_name("SpellSubjects.java"),
                          *(own.certificate for own in issued))
    in_java = [bytes.fromhex(line).decode() for line in printed.splitlines()]
    with harness.zabd(tmp_path, secure_settings(certificates)) as server:
        for own, spelling in zip(issued, in_java, strict=True):
            with secure_session(server, context(certificates, own)) as link:
                assert matches(link, f"/{own.pem.stem}", spelling), ascii(spelling)
                name, = x509_ids(link)
                assert LOST_LETTER not in name if LOST_LETTER in spelling else name == spelling


@pytest.mark.parametrize("subject, in_java, formerly", [
    ("/O=Shop #1/CN=role=pay", r"CN=role\=pay,O=Shop \#1", "CN=role=pay,O=Shop #1"),
    ("/O=Acme/CN=app+UID=7", "CN=app+UID=7,O=Acme", "UID=7+CN=app,O=Acme"),
    ("/CN=  a\tb  ", "CN=\\ \\ a\tb\\ \\ ", r"CN=\  a\09b \ ")])
def test_the_former_spelling_only_matches(subject, in_java, formerly, certificates, tmp_path):
    own = certificates.authority.issue_as_asked("renamed", subject)
    with harness.zabd(tmp_path, secure_settings(certificates)) as server:
        with secure_session(server, context(certificates, own)) as link:
            assert x509_ids(link) == [in_java]
            assert matches(link, "/java", in_java) and matches(link, "/former", formerly)
            assert not matches(link, "/other", in_java + "x")
            link.result(Op.CREATE, wire.create("/new", b"", [(ALL, "auth", "")]))
            assert link.result(Op.GET_ACL, wire.get_acl("/new"))[0] == [(ALL, "x509", in_java)]


@pytest.mark.parametrize("spelling", [r"CN=role\\=root", "CN=role=root"])
def test_either_spelling_names_the_super_user(spelling, certificates, tmp_path):
    own = certificates.authority.issue_as_asked("root", "/CN=role=root")
    settings = secure_settings(certificates, **{"X509AuthenticationProvider.superUser": spelling})
    with harness.zabd(tmp_path, settings) as server, secure_session(server, context(certificates, own)) as link:
        assert matches(link, "/of-another", "CN=another")


def test_an_empty_subject_is_an_identity(certificates, tmp_path):
    own = certificates.authority.issue_as_asked("nameless", "/", extension="subjectAltName=critical,DNS:app.example")
    settings = secure_settings(certificates, **{"enforce.auth.enabled": "true", "enforce.auth.schemes": "x509"})
    with harness.zabd(tmp_path, settings) as server, secure_session(server, context(certificates, own)) as link:
        assert x509_ids(link) == [""]
