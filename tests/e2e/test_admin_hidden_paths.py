"""What an ACL hides from a reader stays hidden on every route that names paths, and on every page of a list."""

import contextlib
import json
import urllib.parse

import pytest
from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl

from admin import OPERATOR, READER
from admin_ensemble import AdminEnsemble, session_of
from bad_disks import BadDiskEnsemble

SECRET = "payroll"
LISTS = ("watches", "watches?by=session", "top?by=reads", "top?by=writes", "slow-requests", "audit", "sessions/SESSION")
COMMANDS = ("dump", "watches", "watches_by_path")


class Members(BadDiskEnsemble, AdminEnsemble):
    pass


@pytest.fixture(scope="module")
def scene(tmp_path_factory):
    """The ensemble, and a session at member 2 that uses open nodes below /vault, which only ben may list."""
    config = {"audit.enable": "true", "zabd.slowRequestMs": 100}
    with contextlib.ExitStack() as stack:
        ensemble = stack.enter_context(Members(tmp_path_factory.mktemp("hidden"), config=config))
        ben = stack.enter_context(ensemble.client_at(2, "ben"))
        for top in ("/vault", "/razed"):
            ben.create(top, acl=[make_digest_acl("ben", "ben", all=True)])
            ben.create(f"{top}/{SECRET}", acl=OPEN_ACL_UNSAFE)
        ben.delete("/razed", recursive=True)
        ben.Lock(f"/vault/{SECRET}/lock").acquire()
        for path in ("/a", f"/vault/{SECRET}", f"/vault/{SECRET}/missing", f"/razed/{SECRET}", "/z"):
            ben.exists(path, watch=lambda _: None)
        for member in ensemble.members:
            ensemble.spoil_disk(member, "slow")
        ben.set(f"/vault/{SECRET}", b"slowly")
        ensemble.mend_disks()
        yield ensemble, session_of(ben)


def all_pages(member, route, token):
    """The text of all pages of one entry each."""
    paged = not route.startswith(("sessions", "top", "slow"))
    address = f"/api/v1/{route}{'&' if '?' in route else '?'}servers=all{'&limit=1' if paged else ''}"

    def page(query):
        return member.await_answer(address + query, lambda body: "missing" not in body, token)

    pages = [page("")]
    while pages[-1].get("next"):
        pages.append(page(f"&cursor={urllib.parse.quote(pages[-1]['next'])}"))
    return json.dumps(pages, ensure_ascii=False)


@pytest.mark.parametrize("asked", (1, 2), ids=("at-another-member", "at-its-own"))
@pytest.mark.parametrize("route", LISTS)
def test_a_list_shows_a_reader_where_the_hidden_part_begins(scene, asked, route):
    ensemble, session = scene
    route = route.replace("SESSION", session)
    ensemble.eventually(lambda: f"/vault/{SECRET}" in all_pages(ensemble.admin(asked), route, OPERATOR),
                        "not even there")
    shown = all_pages(ensemble.admin(asked), route, READER)
    assert SECRET not in shown and "/vault/…" in shown


@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_does_not_give_a_reader_what_it_has_just_given_an_operator(scene, command):
    member = scene[0].admin(2)
    assert SECRET in member.http("GET", f"/commands/{command}").text
    shown = member.http("GET", f"/commands/{command}", token=READER).text
    assert SECRET not in shown and "/vault/…" in shown


@pytest.mark.parametrize("query", ("watches?below=/vault/{}", "watches?by=session&below=/vault/{}",
                                   "audit?limit=1&path=/vault/{}", "audit?limit=1&path=/razed/{}"))
def test_a_filter_does_not_tell_whether_a_hidden_path_exists(scene, query):
    member = scene[0].admin(2)
    hidden, absent = (member.get("/api/v1/" + query.format(name), READER) for name in (SECRET, "other"))
    assert hidden == absent


def test_every_other_route_for_readers_is_silent_too(scene):
    member = scene[0].admin(2)
    routes = [route["pattern"] for route in member.get("/api/v1/openapi.json")[1]["x-routes"]
              if route["method"] == "GET" and "*" not in route["pattern"] and "events" not in route["pattern"]]
    answers = {route: member.http("GET", route, token=READER) for route in routes}
    assert answers["/api/v1/locks"].status == 200 and len(answers) > 50
    assert [route for route, answer in answers.items() if SECRET.encode() in answer.body] == []
