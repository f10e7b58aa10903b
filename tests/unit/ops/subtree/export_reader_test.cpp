#include "ops/subtree/export_reader.hpp"

#include "tests/catch.hpp"
#include "wire/inherited_acl.hpp"

#include <string>

namespace zabd::ops::subtree {
namespace {

/// A line of the HTTP export. A member in `more` replaces the usual one.
std::string http_line(const std::string& path, const std::string& more = "") {
    return R"({"kind":"persistent","stat":{},"data":null,"acl":[{"scheme":"ip","id":"::1","perms":"ra"}],"path":")" +
           path + '"' + (more.empty() ? "" : "," + more) + "}\n";
}

std::string end_line(int nodes) { return R"({"end":true,"nodes":)" + std::to_string(nodes) + "}\n"; }

}  // namespace

TEST_CASE("the export of zabctl is read", "[export]") {
    const auto nodes = read_export(R"({"path":"","data":"top"})"
                                   "\r\n\n"
                                   R"({"path":"/a","data_base64":"/wA=","acl":["x509:CN=a,O=b:c:cdw"]})"
                                   "\n"
                                   R"({"path":"/a/b","data":"","null":true})");
    REQUIRE(nodes);
    REQUIRE(nodes->size() == 3);
    CHECK(nodes->at(0).data == "top");
    CHECK(nodes->at(0).acl == wire::parent_acl());
    CHECK(nodes->at(0).path_below("/") == "/");
    CHECK(nodes->at(0).path_below("/to") == "/to");
    CHECK(nodes->at(1).data == std::string("\xff\0", 2));
    CHECK(nodes->at(1).acl == wire::AclList{{wire::kCreate | wire::kDelete | wire::kWrite, {"x509", "CN=a,O=b:c"}}});
    CHECK(!nodes->at(2).data);
    CHECK(nodes->at(2).path_below("/") == "/a/b");
    CHECK(nodes->at(2).path_below("/to") == "/to/a/b");
}

TEST_CASE("the empty ACL that earlier releases exported from Keeper names none", "[export]") {
    const auto node = read_export(R"({"path":"","acl":[]})").value().at(0);
    CHECK(node.acl == wire::parent_acl());
    CHECK(node.lacks_acl);
}

TEST_CASE("the export of HTTP is read with relative paths and kinds", "[export]") {
    const auto nodes =
        read_export(http_line("/app", R"("kind":"container")") +
                    http_line("/app/a", R"("kind":"ttl","ttl_ms":5,"data":{"format":"hex","value":"ff00"})") +
                    http_line("/app/e", R"("kind":"ephemeral","data":{"format":"json","value":"{ }"})") + end_line(3));
    REQUIRE(nodes);
    REQUIRE(nodes->size() == 3);
    CHECK(nodes->at(0).path.empty());
    CHECK(nodes->at(0).kind == znode::Kind::kContainer);
    CHECK(!nodes->at(0).data);
    CHECK(nodes->at(0).acl == wire::AclList{{wire::kRead | wire::kAdmin, {"ip", "::1"}}});
    CHECK(nodes->at(1).path == "/a");
    CHECK(nodes->at(1).ttl_ms == 5);
    CHECK(nodes->at(1).data == std::string("\xff\0", 2));
    CHECK(nodes->at(2).kind == znode::Kind::kEphemeral);
    CHECK(nodes->at(2).data == "{ }");
}

TEST_CASE("an export of the whole tree is read without the server's own nodes", "[export]") {
    const auto nodes =
        read_export(http_line("/") + http_line("/zookeeper") + http_line("/zookeeper/config", R"("stat":null)") +
                    http_line("/zookeeper-old") + end_line(4));
    REQUIRE(nodes);
    REQUIRE(nodes->size() == 2);
    CHECK(nodes->at(0).path.empty());
    CHECK(nodes->at(1).path == "/zookeeper-old");
}

TEST_CASE("an export of HTTP that is cut anywhere is refused", "[export]") {
    const auto whole = http_line("/app") + http_line("/app/a") + end_line(2);
    for (std::size_t size = 0; size + 1 < whole.size(); ++size) CHECK(!read_export(whole.substr(0, size)));
}

TEST_CASE("an export of zabctl that is cut anywhere is read only on request", "[export]") {
    const std::string first = "{\"path\":\"\",\"end_line\":true}\n";
    const auto whole = first + "{\"path\":\"/a\"}\n" + end_line(2);
    CHECK(read_export(whole).value().size() == 2);
    for (std::size_t size = 0; size + 1 < whole.size(); ++size) CHECK(!read_export(whole.substr(0, size)));

    ExportReader reader(Incomplete::kAccept);
    CHECK(reader.read_line(first).value());
    CHECK(!reader.read_line("{\"pa").value());
    CHECK(reader.finish());
    CHECK(!reader.read_line(R"({"path":"/after-the-cut"})"));
}

TEST_CASE("fields without an effect are named in a warning", "[export]") {
    struct Case {
        std::string fields, named;
    };
    const auto c = GENERATE(values<Case>({
        {R"("note":"y")", "note"},
        {R"("date":1,"value":2,"link":"y")", "date, link, value"},
        {R"("acl":["world:anyone:r"],"acls":1)", "acls"},
        {R"("\u001b":1)", "\\x1b"},
        {R"("data_base64":"eA==")", "data (beside data_base64)"},
        {R"("ttl_ms":5)", R"(ttl_ms (without "kind":"ttl"))"},
        {R"("0":0,"1":0,"2":0,"3":0,"4":0,"5":0,"6":0,"7":0,"8":0,"9":0)", "0, 1, 2, 3, 4, 5, 6, 7, and others"},
    }));
    CAPTURE(c.fields);
    ExportReader reader;
    REQUIRE(reader.read_line(R"({"path":""})"));
    CHECK(!reader.warning());
    const auto node = reader.read_line(R"({"path":"/a","data":"x",)" + c.fields + "}");
    CHECK(node.value().value().data == "x");
    CHECK(reader.warning().value() == "these fields are ignored: " + c.named);
}

TEST_CASE("a field whose value cannot be data is no misspelling of it", "[export]") {
    CHECK(read_export(R"({"path":"","meta":{},"date":1,"full":"y","tags":["a:b:x"]})"));
}

TEST_CASE("a faulty export is refused with its line", "[export]") {
    struct Case {
        std::string text, error;
    };
    const auto top = http_line("/app");
    const auto c = GENERATE_COPY(values<Case>({
        {"\n", "the export is empty"},
        {"{\"path\":\"\"}\n\n{\"path\":\"/a", "line 3: not a JSON object"},
        {R"({"data":""})", "line 1: \"path\" is missing"},
        {R"({"path":"-sibling"})", "line 1: '-sibling' is not a valid path"},
        {R"({"path":"/../\u001b"})", "line 1: '/../\\x1b' is not a valid path"},
        {R"({"path":"","data":5})", "line 1: \"data\" is missing, or is no string"},
        {R"({"path":"","data_base64":"?"})", "line 1: the data is not base64"},
        {R"({"pth":""})", R"(line 1: unknown field "pth": write "path")"},
        {R"({"path":"","Data":"x"})", R"(line 1: unknown field "Data": write "data")"},
        {R"({"path":"","perms":["world:anyone:r"]})", R"(line 1: unknown field "perms": write "acl")"},
        {R"({"path":"","data_b64":"eA=="})", R"(line 1: unknown field "data_b64": write "data_base64")"},
        {R"({"path":"","knd":"container"})", R"(line 1: unknown field "knd": write "kind")"},
        {http_line("/app", R"("acl":[])"), "line 1: the ACL is empty"},
        {R"({"path":"","acl":null})", "line 1: \"acl\" is missing, or is no array"},
        {R"({"path":"","sequence_counter":-1})", "line 1: \"sequence_counter\" is negative"},
        {R"({"path":"","sequence_counter":2147483648})", "line 1: \"sequence_counter\" is missing, or is no integer"},
        {R"({"path":"","sequence_counter":1.5})", "line 1: \"sequence_counter\" is missing, or is no integer"},
        {R"({"path":"","source_stat":5})", "line 1: \"czxid\" is missing"},
        {R"({"path":"","source_stat":{"czxid":"7"}})", "line 1: \"czxid\" is no zxid"},
        {R"({"path":"","acl":["world:r"]})", "line 1: an entry of the ACL is not"},
        {R"({"path":"","acl":["world:anyone:x"]})", "line 1: 'x' are not permissions"},
        {"{\"path\":\"\"}\n" + top, "line 2: the format is not that of the first node"},
        {R"({"path":"/app","stat":{},"data":null})", "line 1: the export has no ACLs"},
        {R"({"path":"/app","stat":{},"acl":[]})", "line 1: the export has no data"},
        {top, "the export is cut off after line 1"},
        {top + end_line(2), "line 2: the export had 2 nodes, but 1 are here"},
        {top + end_line(1) + top, "line 3: there is more after the end line"},
        {top + http_line("/apple"), "line 2: /apple is not below /app"},
        {top + http_line("/app/a", R"("stat":null)"), "line 2: the export lacks /app/a"},
        {http_line("/app", R"("data":{"format":"text","value":"a","truncated":true})"), "line 1: the data is cut off"},
        {http_line("/app", R"("data":{"format":"hex","value":"f"})"), "line 1: the data is not hex"},
        {http_line("/app", R"("kind":"other")"), "line 1: unknown kind"},
        {http_line("/app", R"("kind":"ttl","ttl_ms":0)"), "line 1: \"ttl_ms\" is out of range"},
    }));
    CAPTURE(c.text);
    const auto nodes = read_export(c.text);
    REQUIRE(!nodes);
    CHECK(nodes.error().where.substr(0, c.error.size()) == c.error);
}

}  // namespace zabd::ops::subtree
