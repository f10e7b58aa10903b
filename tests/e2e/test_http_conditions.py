"""ETag, If-Match and If-None-Match."""

import concurrent.futures
import itertools

import pytest

from admin import admin_server

TEXT = {"data": {"format": "text", "value": "new"}}
ACL = {"acl": [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]}
WRITES = [("PUT", "raw/{}", b"new"), ("PUT", "tree/{}", TEXT), ("PUT", "acl/{}", ACL), ("DELETE", "tree/{}", None),
          ("DELETE", "tree/{}?recursive=true", None)]
numbers = itertools.count()


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("conditions")) as running:
        yield running


@pytest.fixture
def ask(server):
    """{} in the path is a node of this test, which exists."""
    def request(method, path, body=None, match=None, none_match=None):
        return server.http(method, "/api/v1/" + path.format(name),
                           {"If-Match": match, "If-None-Match": none_match}, body)

    name = f"n{next(numbers)}"
    assert request("PUT", "raw/{}", b"0").status == 201
    return request


@pytest.mark.parametrize("path", ["raw/{}", "tree/{}", "tree/{}?order=name"])
def test_a_read_is_not_repeated_while_nothing_changes(ask, path):
    tag = ask("GET", path).headers["etag"]
    for given in (tag, f"W/{tag}", f'"a,b", {tag}', "*"):
        answer = ask("GET", path, none_match=given)
        assert (answer.status, answer.body, answer.headers["etag"]) == (304, b"", tag)
    assert [ask("GET", path, match=given).status for given in (tag, "*", f"W/{tag}", '"x"')] == [200, 200, 412, 412]
    ask("PUT", "raw/{}", b"0")
    assert ask("GET", path, none_match=tag).status == 200


def test_the_tag_of_a_listing_covers_the_children(ask):
    ask("PUT", "raw/{}/child", b"")
    tag = ask("GET", "tree/{}").headers["etag"]
    ask("PUT", "raw/{}/child", b"")
    assert ask("GET", "tree/{}", none_match=tag).status == 200


@pytest.mark.parametrize("form", ["{}", '"other", {}'])
@pytest.mark.parametrize("write", WRITES)
def test_a_write_needs_the_node_that_was_read(ask, write, form):
    of_former_node = ask("GET", "raw/{}").headers["etag"]
    ask("DELETE", "tree/{}?version=-1")
    assert ask(*write, match="*").status == ask(*write, match=form.format(of_former_node)).status == 412
    tag = ask("PUT", "raw/{}", b"0").headers["etag"]
    for wrong in (of_former_node, f"W/{tag}", '"x"'):
        assert ask(*write, match=form.format(wrong)).status == 412
    assert ask(*write, none_match=form.format(tag)).status == 412
    assert ask("GET", "raw/{}").headers["etag"] == tag
    assert [ask(*write, match=form.format(tag)).status for _ in "12"] == [200, 412]


def test_concurrent_callers_claim_once_and_lose_no_increment(ask):
    def work(_):
        while True:
            read = ask("GET", "raw/{}")
            status = ask("PUT", "raw/{}", b"%d" % (int(read.body) + 1), match=read.headers["etag"]).status
            if status != 412:
                return ask("PUT", "raw/{}/job", b"", none_match="*").status

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(work, range(40))) == [201] + 39 * [412]
    assert ask("GET", "raw/{}").body == b"40"
    assert ask("POST", "tree/{}/job", none_match="*").status == 412


def test_no_condition_is_ignored(server, ask):
    tag = ask("GET", "raw/{}").headers["etag"]
    assert ask("PUT", "raw/{}?version=7", b"", match=tag).status == 412
    for answer in (ask("PUT", "raw/{}", b"", match=tag.strip('"')), ask("PUT", "raw/{}", b"", match=""),
                   ask("PUT", "tree/{}", TEXT, none_match="*"), ask("POST", "tree/{}/a", match=tag),
                   ask("POST", "move/{}", {"to": "/moved"}, match=tag), ask("POST", "sessions", none_match="*"),
                   server.http("PUT", "/api/v1/raw/x", {"If-Unmodified-Since": "Sat, 29 Oct 1994 19:43:31 GMT"}, b"")):
        assert (answer.status, answer.error) == (400, "BadArguments")
    assert ask("GET", "raw/{}").headers["etag"] == tag
