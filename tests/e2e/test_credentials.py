"""`zabctl credential` and its routes: issuing, listing, revoking, the warning before an expiry, and restores."""

import contextlib
import itertools
import json
import os
import re
import shutil
import ssl
import subprocess
import time

import pytest

import credential_records as records
import harness
import manual
import releases
import secured
import wire
from admin import OPERATOR, READER, admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, flip, run, zabctl, zabd, zxid_of
from test_zabctl import FAILED, NO_NODE, NOT_ALLOWED, PATIENT, USAGE, binary
from waiting import eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

NAMES = (f"holder{number}" for number in itertools.count())
DAY_MS = 86_400_000


def credential(server, *words, **options):
    return zabctl(server, *PATIENT, "credential", *words, **options)


def issue(server, name, *options):
    return credential(server, "issue", name, *options).stdout.removesuffix("\n")


def listed(server, name=None):
    answer = json.loads(zabctl(server, *PATIENT, "--json", "credential", "list").stdout)
    return [one for one in answer["credentials"] if name in (None, one["name"])]


def row_of(server, token):
    return next(line for line in credential(server, "list").stdout.splitlines() if line.startswith(id_of(token)))


def id_of(token):
    return records.fingerprint(token)[:12]


def works(server, token):
    return server.http("GET", "/api/v1/whoami", token=token).status == 200


@contextlib.contextmanager
def logged_in(server, token):
    with wire.open_session(server) as link:
        assert link.call(Op.AUTH, wire.auth("token", token.encode()), xid=-4).err == Err.OK
        yield link


def admits(server, certificates, certificate):
    try:
        with secured.secure_session(server, secured.context(certificates, certificate)) as link:
            return link.call(Op.CLOSE_SESSION).err == Err.OK
    except (ssl.SSLError, OSError, wire.ConnectionClosed):
        return False


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    return secured.Certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def server(tmp_path_factory, certificates):
    config = {**secured.secure_settings(certificates), "audit.enable": "true"}
    with admin_server(tmp_path_factory.mktemp("server"), config) as running:
        yield running


@pytest.fixture
def name():
    return next(NAMES)


@pytest.fixture
def own_server(tmp_path):
    with admin_server(tmp_path / "server", archiving(tmp_path / "archive")) as running:
        yield running


# --- issuing ---------------------------------------------------------------------------------------------------------

def test_a_token_is_shown_once_and_lasts_a_year(server, name):
    answer = server.http("POST", "/api/v1/credentials", body={"name": name})
    made = answer.json()
    assert answer.headers["cache-control"] == "no-store" and re.fullmatch("zabd_[0-9a-f]{64}", made["token"])
    assert (made["role"], made["expires_ms"] - made["issued_ms"]) == ("application", 365 * DAY_MS)
    assert works(server, made["token"])
    credential(server, "revoke", name)
    files = [file.read_bytes() for file in server.data_dir.rglob("*") if file.is_file()]
    texts = [server.log_text(), json.dumps(listed(server)), server.http("GET", "/metrics").text]
    assert not any(made["token"][5:].encode() in data for data in (*files, *map(str.encode, texts)))


def test_a_second_token_of_a_name_has_its_access_and_both_work(server, name):
    tokens = [issue(server, name, "--role", "reader", "--expires", "never"), issue(server, name)]
    assert [(one["role"], one["expires_ms"] is None) for one in listed(server, name)] == [("reader", True),
                                                                                          ("reader", False)]
    assert all(works(server, token) for token in tokens)
    assert "belongs to the role reader" in credential(server, "issue", name, "--role", "operator", code=FAILED).stderr


def test_a_token_that_cannot_be_written_is_an_error(server, name):
    with open("/dev/full", "w") as full:
        done = subprocess.run([binary(), "--server", server.address, "credential", "issue", name], stdout=full,
                              stderr=subprocess.PIPE, text=True, env={**os.environ, "ZABD_TOKEN": OPERATOR})
    assert done.returncode == FAILED and done.stderr.split()[-1] == listed(server, name)[0]["id"]


def test_a_reader_is_told_that_its_role_refuses_a_write(server, name):
    refused = run(binary(), "--server", server.address, "create", f"/{name}", code=NOT_ALLOWED,
                  ZABD_TOKEN=issue(server, name, "--role", "reader"))
    assert "role reader" in refused.stderr


def test_nobody_becomes_an_operator_by_a_name_alone(server, name):
    issue(server, name, "--role", "operator")
    assert "belongs to the role operator" in credential(server, "issue", name, code=FAILED).stderr


def test_a_tenants_token_comes_with_a_grant_unless_its_name_has_one(server, name):
    credential(server, "issue", name, "--tenant", name, code=NO_NODE)
    assert server.http("PUT", f"/api/v1/tenants/{name}", body={"read": [f"token:{name}-viewer"]}).status == 200
    writer, viewer = (issue(server, holder, "--tenant", name) for holder in (name, f"{name}-viewer"))
    for token, status in ((writer, 201), (viewer, 403), (issue(server, name), 200)):
        assert server.http("PUT", f"/api/v1/raw/{name}/a", body=b"x", token=token).status == status
    assert len(listed(server, name)) == 2


@pytest.mark.parametrize("body", [
    {}, {"name": ""}, {"name": "operator"}, {"name": "a b"}, {"name": "a\nrole=operator"},
    {"name": "a", "role": "root"}, {"name": "super"}, {"name": "zabd_" + "0" * 40}, {"certificate": "none"},
    {"name": "a", "tenant": ""}, {"name": "a", "tenant": "t", "role": "reader"}, {"name": "a", "expires": ""},
    {"name": "a", "expires": "30"}, {"name": "a", "expires": "0d"}, {"name": "a", "expires": "4000000000d"}], ids=str)
def test_a_slip_issues_nothing(server, body):
    before = [one["id"] for one in server.get("/api/v1/credentials")[1]["credentials"]]
    assert server.http("POST", "/api/v1/credentials", body=body).status == 400
    assert [one["id"] for one in server.get("/api/v1/credentials")[1]["credentials"]] == before


def test_only_operators_see_or_change_credentials(server, name):
    position = server.http("GET", "/api/v1/tree?recursive=true").headers["x-zabd-position"]
    application = issue(server, name)
    for token in (READER, application):
        for words in (["list"], ["issue", "intruder"], ["revoke", name]):
            credential(server, *words, token=token, code=NOT_ALLOWED)
        for path in ("tree?recursive=true&data=true", "tree/zookeeper?recursive=true&data=true", "tree?search=0",
                     f"tree{records.RECORDS}", f"changes?after={position}&wait_ms=0", "audit", "top?by=writes",
                     f"changes/zookeeper?after={position}&wait_ms=0", "changelog/zookeeper", "past/zookeeper"):
            assert id_of(application) not in server.http("GET", f"/api/v1/{path}", token=token).text, path
    assert id_of(application) in server.http("GET", f"/api/v1/changes/zookeeper?after={position}&wait_ms=0").text
    exported = run(binary(), "--server", server.address, "export", "/zookeeper", code=NOT_ALLOWED)
    assert id_of(application) not in exported.stdout + exported.stderr


def test_tokens_that_ended_long_ago_make_room(server, name):
    now = int(time.time() * 1000)
    ends = {"expires": now - 31 * DAY_MS}, {"revoked": now - 31 * DAY_MS}, {"revoked": now - 29 * DAY_MS}
    tokens = [records.new_token() for _ in ends]
    with logged_in(server, OPERATOR) as link:
        for token, end in zip(tokens, ends):
            records.store(link, token, name=name, **end)
    issue(server, "anybody")
    assert [one["id"] for one in listed(server, name)] == [id_of(tokens[2])]
    assert not any(works(server, token) for token in tokens)


def test_an_endpoint_on_loopback_is_found_by_a_name_of_the_machine(tmp_path):
    """As after `zabd init`, where zabctl.conf has host names. To zabctl, 127.2 is a name."""
    server = admin_server(tmp_path, tokens=False)
    server.write_config(clientPortAddress="127.0.0.2")
    server.launch()
    try:
        server.await_in_log("binding to port")
        done = run(binary(), "--server", f"127.2:{server.port}", *PATIENT, "credential", "list")
        assert id_of((server.data_dir / "zabd/operator-token").read_text().strip()) in done.stdout
    finally:
        server.kill()


# --- listing ---------------------------------------------------------------------------------------------------------

def test_the_list_has_files_certificates_and_uses(server, certificates, name):
    token = issue(server, name)
    assert row_of(server, token).endswith("never")
    assert row_of(server, READER).split()[2:6] == ["file-token", "reader", "valid", "never"]
    with logged_in(server, token):
        assert row_of(server, token).endswith("now (1 connected)")
    eventually(lambda: re.search(r"\d\d:\d\d$", row_of(server, token)))
    assert admits(server, certificates, certificates.authority.issue(name))
    [seen] = listed(server, f"CN={name}")
    assert (seen["kind"], seen["recorded"]) == ("certificate", False) and seen["expires_ms"] > seen["last_used_ms"]


def test_pages_have_each_credential_once(server, certificates, name):
    for number in range(3):
        assert works(server, issue(server, name))
        assert admits(server, certificates, certificates.authority.issue(f"{name}-{number}"))
    paged, cursor = [], ""
    while cursor is not None:
        page = server.get(f"/api/v1/credentials?limit=2&cursor={cursor}")[1]
        paged += [one["fingerprint"] for one in page["credentials"]]
        cursor = page["next"]
    assert paged == sorted(one["fingerprint"] for one in listed(server))


def test_thousands_are_listed_and_revoked(own_server):
    tokens = [records.new_token() for _ in range(2500)]
    with logged_in(own_server, OPERATOR) as link:
        records.store(link, tokens[0], name="many")
        for at in range(1, len(tokens), 500):
            link.result(Op.MULTI, wire.multi([
                (Op.CREATE, wire.create(f"{records.RECORDS}/{records.fingerprint(token)}", b"name=many\n", records.ACL))
                for token in tokens[at:at + 500]]))
    assert credential(own_server, "revoke", "many").stdout.endswith("every member refuses all 2500\n")
    assert [one["state"] for one in listed(own_server, "many")] == ["revoked"] * 2500


# --- revoking --------------------------------------------------------------------------------------------------------

def test_the_manuals_three_commands_replace_a_leaked_token(server, tmp_path):
    leaked = [issue(server, "ann", "--role", "reader") for _ in range(2)]
    commands = manual.block("credentials.md#a-key-has-leaked", {"zabctl": f"{binary()} --server {server.address}"})
    assert len(commands.splitlines()) <= 3
    assert "refuses all 2" in run("bash", "-ec", f"cd {tmp_path}\n{commands}", ZABD_TOKEN=OPERATOR).stdout
    assert [works(server, token) for token in (*leaked, (tmp_path / "ann.token").read_text().strip())] == [
        False, False, True]


def test_an_id_or_a_file_revokes_one_token_and_may_be_repeated(server, name, tmp_path):
    by_id, by_file, kept = (issue(server, name) for _ in range(3))
    (tmp_path / "leaked").write_bytes(b"\xef\xbb\xbf" + by_file.encode() + b" \r\n")
    for words in ([id_of(by_id)], ["--token-file", tmp_path / "leaked"]):
        assert credential(server, "revoke", *words).stdout.startswith("revoked token")
        assert credential(server, "revoke", *words).stdout.startswith("already revoked")
    assert [works(server, token) for token in (by_id, by_file, kept)] == [False, False, True]


def test_a_slip_revokes_nothing(server, certificates, name, tmp_path):
    token = issue(server, name)
    assert admits(server, certificates, certificates.authority.issue(name))
    (tmp_path / "empty").touch()
    (tmp_path / "other").write_text(records.new_token())
    before = [(one["id"], one["state"]) for one in listed(server)]
    for words, code in (([], USAGE), ([""], USAGE), ([name], USAGE), ([token], USAGE), ([name + "x"], NO_NODE),
                        ([id_of(token)[:4]], NO_NODE), (["CN=nobody"], NO_NODE), (["operator"], NO_NODE),
                        (["token:"], NO_NODE), (["nobody", "--unseen"], NO_NODE),
                        (["--token-file", tmp_path / "empty"], USAGE), (["--token-file", tmp_path / "other"], NO_NODE),
                        (["--token-file", certificates.app.pem], USAGE), (["--certificate", tmp_path / "other"], USAGE),
                        (["--certificate", certificates.authority.certificate], USAGE),
                        (["--certificate", certificates.server.pem], FAILED), (["CN=server"], FAILED)):
        refused = credential(server, "revoke", *words, code=code)
        assert refused.stdout == "" and token not in refused.stderr
    assert server.http("DELETE", "/api/v1/credentials/").status == 404
    assert [(one["id"], one["state"]) for one in listed(server)] == before
    credential(server, "revoke", f"token:{name}")
    assert not works(server, token) and listed(server, f"CN={name}")[0]["state"] == "valid"


def test_a_certificates_file_revokes_only_its_key(server, certificates, name):
    leaked, other = (certificates.authority.issue(f"{name}-{end}", subject=f"/CN={name}") for end in "ab")
    assert "no member has seen it" in credential(server, "revoke", "--certificate", leaked.pem).stderr
    assert [admits(server, certificates, one) for one in (leaked, other)] == [False, True]
    assert "has been revoked" in credential(server, "add", "--certificate", leaked.pem, code=FAILED).stderr


def test_a_revoked_subject_admits_only_a_certificate_that_is_added_later(server, certificates, name):
    def certificate(file, **more):
        return certificates.authority.issue(f"{name}-{file}", subject=f"/O=Pay, and more/CN={name}", **more)

    seen, unseen = certificate("seen"), certificate("unseen")
    assert admits(server, certificates, seen)
    credential(server, "revoke", name)
    new = certificate("new", begins_in_days=-1)
    assert not any(admits(server, certificates, one) for one in (seen, unseen, new))
    for old in (seen, unseen):
        credential(server, "add", "--certificate", old.pem, code=FAILED)
    credential(server, "add", "--certificate", new.pem)
    credential(server, "revoke", next(one["id"] for one in listed(server)
                                      if one["kind"] == "subject" and f"CN={name}," in one["name"]))
    assert admits(server, certificates, new)
    credential(server, "revoke", name)
    assert not admits(server, certificates, new)


def test_a_subject_is_known_by_a_tenants_grant_or_on_request(server, certificates, name):
    granted, lost = (certificates.authority.issue(one) for one in (name, f"{name}-lost"))
    assert server.http("PUT", f"/api/v1/tenants/{name}").status == 200
    credential(server, "revoke", name)
    credential(server, "revoke", f"CN={name}-lost", "--unseen")
    assert not admits(server, certificates, granted) and not admits(server, certificates, lost)


def test_operators_revoke_their_own_tokens_except_the_last(own_server):
    def revoke_itself(token, **options):
        return credential(own_server, "revoke", "--token-file", "-", typed=token, token=token, **options)

    assert "last operator" in revoke_itself(OPERATOR, code=FAILED).stderr
    ann, ben = (issue(own_server, name, "--role", "operator") for name in ("ann", "ben"))
    for token in (OPERATOR, ann):
        assert revoke_itself(token).stdout.startswith("revoked")
    assert "last operator" in credential(own_server, "revoke", "ben", token=ben, code=FAILED).stderr
    assert [works(own_server, token) for token in (OPERATOR, ann, ben)] == [False, False, True]


def test_a_revocation_waits_for_every_member_and_names_those_that_are_missing(certificates, tmp_path):
    with AdminEnsemble(tmp_path, observers=1) as ensemble:
        ensemble.await_all_in()
        asked, voter = ensemble.followers()[:2]
        server = ensemble.admin(asked)
        first, second = issue(server, "first", "--role", "operator"), issue(server, "second")
        assert works(ensemble.admin(4), second)
        eventually(lambda: listed(server, "second")[0]["last_used_ms"])
        credential(server, "revoke", "first", token=first)
        assert all(ensemble.admin(number).http("GET", "/api/v1/tree?linearizable=false", token=first).status == 401
                   for number in ensemble.members)

        ensemble.kill(voter, 4)
        could_be = certificates.authority.issue("member", hosts=[harness.HOST])
        assert f"could be the certificate of server {voter}" in credential(
            server, "revoke", "--certificate", could_be.pem, code=FAILED).stderr
        failed = credential(server, "revoke", "second", code=FAILED)
        assert re.search(f"is stored, but .* server {voter} .* server 4 ", failed.stderr) and not works(server, second)
        assert row_of(server, issue(server, "third")).endswith("unknown")
        successor = issue(server, "second")
        ensemble.launch(voter, 4)
        ensemble.await_all_in()
        assert credential(server, "revoke", failed.stderr.split()[-1]).stdout.startswith("already revoked")
        assert works(server, successor)


def check_beside_an_older_member(ensemble, old, reason):
    ensemble.await_all_in()
    server = ensemble.admin(ensemble.others(old)[0])
    if ensemble.leader() == old:
        assert "the leader is ZooKeeper or zabd 0.6" in credential(server, "issue", "ann", code=FAILED).stderr
        ensemble.stop(old)
        ensemble.await_leader(other_than=old)
        ensemble.launch(old)
        ensemble.await_all_in()
    assert f"server {old} may not accept it" in credential(server, "issue", "ann").stderr
    assert f"server {old} ({reason}" in credential(server, "revoke", "ann", code=FAILED).stderr


@pytest.mark.previous_release
def test_0_6_0_is_named_as_unable(tmp_path):
    ensemble = AdminEnsemble(tmp_path)
    ensemble[3].use_program(releases.program_of("0.6.0"))
    with ensemble:
        check_beside_an_older_member(ensemble, 3, "it runs zabd 0.6")


@pytest.mark.full
def test_zookeeper_is_named_as_unable(tmp_path):
    with AdminEnsemble(tmp_path, kinds={3: "zookeeper"}) as ensemble:
        check_beside_an_older_member(ensemble, 3, "it is ZooKeeper")


# --- expiry ----------------------------------------------------------------------------------------------------------

def test_an_expiry_is_announced_until_a_new_token_has_taken_over(own_server):
    def is_announced():
        return 'zabd_warnings{kind="credential"} 1' in own_server.http("GET", "/metrics").text

    assert not is_announced()
    old = issue(own_server, "secret-name", "--expires", "3d")
    status = run(binary(), "--server", own_server.address, *PATIENT, "status")
    assert "a credential expires within 3 days" in status.stdout + status.stderr
    assert "secret-name" not in status.stdout + status.stderr + own_server.word("hlth")
    assert listed(own_server, "secret-name")[0]["state"] == "expiring"
    eventually(is_announced)
    issue(own_server, "secret-name")
    eventually(lambda: not is_announced())
    with logged_in(own_server, old):
        eventually(is_announced)
    credential(own_server, "revoke", id_of(old))
    eventually(lambda: not is_announced())


# --- restores --------------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def restored(directory, source, *options, config=None):
    server = admin_server(directory, config)
    report = zabd("restore", "--from", source, "--to", server.data_dir, *options).stdout
    with server:
        yield server, report


def test_a_restore_revives_nothing_that_the_archive_has_revoked(own_server, tmp_path):
    archive = tmp_path / "archive"
    await_archived(own_server, archive)
    before_any = hex(zxid_of(own_server))
    kept, revoked, deleted, revoked_after_restore = (issue(own_server, name) for name in "abcd")
    moment = hex(zxid_of(own_server))
    zabctl(own_server, "backup", tmp_path / "backup")
    for name in ("b", "c", id_of(READER)):
        credential(own_server, "revoke", name)
    with logged_in(own_server, OPERATOR) as link:
        link.result(Op.DELETE, wire.delete(f"{records.RECORDS}/{records.fingerprint(deleted)}"))
    later = issue(own_server, "e")
    await_archived(own_server, archive)
    own_server.stop()

    with restored(tmp_path / "empty", archive, "--zxid", before_any, "--drill") as (server, report):
        assert not works(server, READER) and works(server, issue(server, "f"))
    with restored(tmp_path / "lone", tmp_path / "backup") as (server, report):
        assert re.search("revocations of credentials after 20.*Z are unknown", report)
        assert row_of(server, kept).endswith("unknown")
    with restored(tmp_path / "first", archive, "--zxid", moment, config=archiving(archive)) as (server, report):
        assert "stay revoked: 3\n" in report and "unknown again: 1\n" in report
        assert [works(server, token) for token in (revoked, deleted, READER, later, kept)] == [*[False] * 4, True]
        await_archived(server, archive)
        credential(server, "revoke", "d")
        await_archived(server, archive)
    origin, begun = re.findall(r"history=(\w+)", report)[:2]
    epoch = re.findall(r"epoch=(\d+)", report)[0]
    same = ("--zxid", moment, "--history", origin)
    zabd("restore", "--from", archive, "--to", tmp_path / "late member", *same, "--id", begun, "--epoch", epoch)
    with restored(tmp_path / "second", archive, *same) as (server, report):
        assert [works(server, token) for token in (revoked, revoked_after_restore, kept)] == [False, False, True]


def test_members_whose_archives_end_differently_do_not_get_different_states(own_server, tmp_path):
    archive, shorter = tmp_path / "archive", tmp_path / "shorter"
    token, moment = issue(own_server, "a"), hex(zxid_of(own_server))
    await_archived(own_server, archive)
    own_server.stop()
    shutil.copytree(archive, shorter)
    own_server.start()
    credential(own_server, "revoke", "a")
    await_archived(own_server, archive)
    own_server.stop()
    report = zabd("restore", "--from", archive, "--to", tmp_path / "first", "--zxid", moment).stdout
    same = ("--zxid", moment, "--id", re.findall(r"history=(\w+)", report)[1])
    refused = zabd("restore", "--from", shorter, "--to", tmp_path / "second", *same, code=2)
    assert "different revocations" in refused.stderr

    assert "stay revoked: 1" in zabd("restore", "--config", own_server.config_file, "--from", shorter).stdout
    own_server.start()
    assert not works(own_server, token)


def test_a_restore_tells_a_revoked_subject_from_its_new_certificate(certificates, tmp_path):
    archive = tmp_path / "archive"
    old, new = (certificates.authority.issue(file, subject="/CN=team", begins_in_days=-1) for file in ("old", "new"))
    with admin_server(tmp_path / "source", archiving(archive)) as server:
        issue(server, "ann")
        await_archived(server, archive)
        moment = hex(zxid_of(server))
        credential(server, "revoke", "CN=team", "--unseen")
        credential(server, "add", "--certificate", new.pem)
        await_archived(server, archive)
    with restored(tmp_path / "restored", archive, "--zxid", moment,
                  config=secured.secure_settings(certificates)) as (server, _):
        assert [admits(server, certificates, one) for one in (old, new)] == [False, True]


def test_a_restore_before_a_corrupt_file_keeps_the_revocations_that_it_can_read(own_server, tmp_path):
    archive = tmp_path / "archive"
    await_archived(own_server, archive)
    token = issue(own_server, "ann")
    moment = hex(zxid_of(own_server))
    credential(own_server, "revoke", "ann")
    await_archived(own_server, archive)
    readable = set(archive.glob("2*"))
    issue(own_server, "ben")
    await_archived(own_server, archive)
    own_server.stop()
    for file in set(archive.glob("2*")) - readable:
        if b"name=ben" in file.read_bytes():
            flip(file, b"name=ben")
    with restored(tmp_path / "restored", archive, "--zxid", moment) as (server, report):
        assert "a later part of the archive is unreadable" in report and not works(server, token)


def test_neither_a_snapshot_nor_an_undo_takes_a_revocation_back(own_server, tmp_path):
    await_archived(own_server, tmp_path / "archive")
    revoked, kept = issue(own_server, "ann"), issue(own_server, "ben")
    moment = hex(zxid_of(own_server))
    snapshot = own_server.http("GET", "/commands/snapshot").body
    credential(own_server, "revoke", "ann")
    for path in ("/?root=true", records.RECORDS):
        own_server.http("POST", f"/api/v1/undo{path}", body={"to": moment})
    assert not works(own_server, revoked)
    assert own_server.http("POST", "/commands/restore", {"Content-Type": "application/octet-stream"},
                           snapshot).status == 200
    own_server.await_in_log("restored a snapshot")

    def serves_again():
        with contextlib.suppress(OSError):
            return works(own_server, kept)

    eventually(serves_again)
    assert not works(own_server, revoked)
