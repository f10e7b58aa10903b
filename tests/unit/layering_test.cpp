// Holds the sources to the diagram of docs/internals/architecture.md: who may include whom, and what pure folders never
// use.
// C++ does not refuse an include by itself, so this takes the compiler's place.
#include "tests/catch.hpp"
#include "tests/source_root.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

struct Folder {
    bool pure;
    std::set<std::string> may_include;  // besides itself
};

const std::map<std::string, Folder> kFolders{
    {"base", {.pure = true, .may_include = {}}},
    {"base/system", {.pure = false, .may_include = {"base"}}},
    {"wire", {.pure = true, .may_include = {"base"}}},
    {"znode", {.pure = true, .may_include = {"base", "wire"}}},
    {"session", {.pure = true, .may_include = {"base", "wire"}}},
    {"zab", {.pure = true, .may_include = {"base", "wire"}}},
    {"core", {.pure = true, .may_include = {"base", "wire", "znode", "session", "zab"}}},
    {"storage/progress.hpp", {.pure = true, .may_include = {"base"}}},  // a layer of one file
    {"server/policy", {.pure = true, .may_include = {"base", "core", "storage/progress.hpp"}}},
    {"storage/disk", {.pure = false, .may_include = {"base"}}},
    {"storage/log", {.pure = false, .may_include = {"base", "wire", "storage/disk", "storage/progress.hpp"}}},
    {"storage/checkpoint", {.pure = false, .may_include = {"base", "wire", "storage/disk", "storage/progress.hpp"}}},
    {"storage/zookeeper", {.pure = false, .may_include = {"base", "wire", "storage/disk"}}},
    {"storage",
     {.pure = false,
      .may_include = {"base", "wire", "storage/disk", "storage/log", "storage/checkpoint", "storage/zookeeper"}}},
    {"storage/backup/store", {.pure = false, .may_include = {"base", "storage/disk"}}},
    {"storage/backup",
     {.pure = false,
      .may_include = {"base", "wire", "znode", "zab", "core", "storage", "storage/disk", "storage/checkpoint",
                      "storage/backup/store", "storage/zookeeper"}}},
    {"net/dns", {.pure = false, .may_include = {}}},
    {"net/tls", {.pure = false, .may_include = {"base", "net/dns"}}},
    {"net/sasl", {.pure = false, .may_include = {"base"}}},
    {"net", {.pure = false, .may_include = {"base", "wire", "net/dns", "net/tls", "net/sasl"}}},
    {"config",
     {.pure = false,
      .may_include = {"base", "wire", "znode", "zab", "core", "storage", "storage/checkpoint", "storage/disk",
                      "storage/log", "storage/backup/store", "net", "net/dns", "net/sasl", "net/tls"}}},
    {"server/convert",
     {.pure = false,
      .may_include = {"base", "wire", "znode", "core", "storage", "storage/disk", "storage/checkpoint",
                      "storage/zookeeper", "config"}}},
    {"server/system", {.pure = false, .may_include = {"base", "config"}}},
    {"server/feed",
     {.pure = false,
      .may_include = {"base", "wire", "zab", "core", "storage/checkpoint", "storage/log", "net", "net/tls",
                      "server/system"}}},
    {"server/monitor",
     {.pure = false, .may_include = {"base", "wire", "core", "net", "config", "server/feed", "server/system"}}},
    {"server/memory",
     {.pure = false,
      .may_include = {"base", "core", "net", "config", "server/feed", "server/monitor", "server/system"}}},
    {"server/data",
     {.pure = false,
      .may_include = {"base", "zab", "core", "storage", "storage/backup", "storage/backup/store", "storage/checkpoint",
                      "storage/disk", "storage/log", "net", "config", "server/convert", "server/feed", "server/policy",
                      "server/system"}}},
    {"server/clients",
     {.pure = false,
      .may_include = {"base", "wire", "core", "net", "net/sasl", "net/tls", "config", "server/feed", "server/monitor",
                      "server/system"}}},
    {"server/ensemble",
     {.pure = false,
      .may_include = {"base", "wire", "zab", "storage/checkpoint", "net", "net/tls", "config", "server/data",
                      "server/feed", "server/monitor", "server/policy", "server/system"}}},
    {"server/maintenance",
     {.pure = false,
      .may_include = {"base", "wire", "zab", "core", "storage", "storage/backup", "storage/backup/store",
                      "storage/checkpoint", "storage/disk", "storage/log", "config", "server/data", "server/system"}}},
    {"server/hot_restart",
     {.pure = false,
      .may_include = {"base", "wire", "core", "storage", "net", "config", "server/data", "server/feed", "server/memory",
                      "server/system"}}},
    {"server",
     {.pure = false,
      .may_include = {"base", "storage", "net/dns", "server/clients", "config", "server/data", "server/ensemble",
                      "server/feed", "server/hot_restart", "server/maintenance", "server/memory", "server/monitor",
                      "server/policy", "server/system"}}},
    {"client", {.pure = false, .may_include = {"base", "wire", "net/dns", "net/tls", "net/sasl"}}},
    {"recipes", {.pure = false, .may_include = {"base", "wire", "client"}}},
    {"recipes/simple", {.pure = false, .may_include = {"client", "recipes"}}},
    {"ops", {.pure = false, .may_include = {"base", "wire", "zab", "client"}}},
    {"ops/scaling", {.pure = false, .may_include = {"base", "wire", "zab", "client", "ops"}}},
    {"ops/past",
     {.pure = false, .may_include = {"base", "wire", "znode", "storage/backup", "client", "recipes", "ops/subtree"}}},
    {"ops/subtree", {.pure = false, .may_include = {"base", "wire", "znode", "client", "recipes", "ops/tenants"}}},
    {"ops/tenants", {.pure = false, .may_include = {"base", "wire", "znode", "client", "recipes"}}},
    {"client/testing", {.pure = false, .may_include = {"client"}}},
    {"net/http", {.pure = false, .may_include = {"base", "net", "net/tls"}}},
    {"admin",
     {.pure = false,
      .may_include = {"base",
                      "wire",
                      "znode",
                      "core",
                      "storage",
                      "storage/disk",
                      "net",
                      "net/http",
                      "net/tls",
                      "client",
                      "recipes",
                      "ops",
                      "ops/scaling",
                      "server",
                      "config",
                      "server/feed",
                      "server/maintenance",
                      "server/memory",
                      "server/monitor",
                      "server/system"}}},
    {"admin/api",
     {.pure = false,
      .may_include = {"base",
                      "wire",
                      "znode",
                      "zab",
                      "core",
                      "storage",
                      "storage/backup",
                      "storage/backup/store",
                      "client",
                      "recipes",
                      "ops",
                      "ops/past",
                      "ops/scaling",
                      "ops/subtree",
                      "ops/tenants",
                      "admin",
                      "config",
                      "server/data",
                      "server/feed",
                      "server/monitor",
                      "server/system"}}},
    {"deploy/tarball", {.pure = false, .may_include = {}}},
    {"programs/setup",
     {.pure = false,
      .may_include = {"base", "wire", "znode", "core", "storage", "storage/disk", "storage/backup",
                      "storage/backup/store", "net", "net/dns", "net/tls", "config", "server/system"}}},
    {"programs/zabd",
     {.pure = false,
      .may_include = {"base",
                      "wire",
                      "znode",
                      "zab",
                      "core",
                      "storage",
                      "storage/backup",
                      "storage/backup/store",
                      "net",
                      "ops/subtree",
                      "server",
                      "admin",
                      "server/clients",
                      "config",
                      "server/convert",
                      "server/data",
                      "server/hot_restart",
                      "server/maintenance",
                      "programs/setup",
                      "server/system"}}},
    {"programs/zabctl",
     {.pure = false,
      .may_include = {"base", "zab", "net/sasl", "client", "recipes", "storage", "storage/backup",
                      "storage/backup/store", "wire", "ops", "ops/past", "ops/scaling", "ops/subtree", "ops/tenants",
                      "znode"}}},
};

/// These subdirectories only group files by subject. They are not layers, so the rules of their parent apply.
const std::set<std::string> kSubjectDirectories{
    "core/clients",
    "core/ensemble",
    "core/feeds",
    "core/inspect",
    "core/membership",
    "admin/audit",
    "admin/auth",
    "config/checks",
    "admin/commands",
    "admin/metrics",
    "admin/locks",
    "admin/owned",
    "admin/page",
    "admin/waiting",
    "programs/zabctl/commands",
    "programs/zabctl/job",
    "programs/zabctl/shell",
    "programs/zabctl/watch",
    "zab/election",
    "zab/leader",
    "zab/learner",
    "recipes/subtree",
};

const std::set<std::string> kStandardNotForPure{
    "atomic",    "barrier",      "condition_variable", "csignal", "ctime", "filesystem",
    "fstream",   "future",       "iostream",           "latch",   "mutex", "random",
    "semaphore", "shared_mutex", "stop_token",         "thread",
};
const std::regex kLibraryForPure{R"(libdeflate\.h|openssl/(evp|sha|crypto)\.h|)"
                                 R"(boost/((container|unordered)/\w+|algorithm/hex|locale/utf)\.hpp)"};
const std::regex kWordNotForPure{
    R"(\b((system|steady|high_resolution|utc|file)_clock|gettimeofday|clock_gettime|std::time|random_device|s?rand|)"
    R"(RAND_\w+|getenv|thread_local|this_thread|j?thread|fopen|f?printf|f?puts|fwrite|std::c(out|err))\b)"};

/// Where a pure folder has what it may not, and why that is no effect.
const std::set<std::pair<std::string, std::string>> kExceptions{
    {"base/bytes.hpp", "atomic"},             // threads share a blob, so the count of its owners is one
    {"base/assert.cpp", "fprintf"},           // last words before abort
    {"base/assert.cpp", "unistd.h"},          // alarm(), in case nobody reads them
    {"base/host_port.cpp", "arpa/inet.h"},    // parses addresses, and opens nothing
    {"base/huge_page.cpp", "sys/mman.h"},     // gets memory, as operator new does
    {"znode/acl_rules.cpp", "arpa/inet.h"},   // parses addresses, and opens nothing
    {"znode/path_index.hpp", "emmintrin.h"},  // compares four numbers at once
};

using Sources = std::map<std::string, std::string>;  // path from the root -> text
using Findings = std::vector<std::string>;

std::string folder_of(const std::string& path) {
    if (kFolders.contains(path)) return path;
    const auto folder = path.substr(0, path.rfind('/'));
    return kSubjectDirectories.contains(folder) ? folder_of(folder) : folder;
}

/// Calls `see` for each include: kind is '"' for ours and '<' for those of libraries.
using Seen = std::function<void(std::size_t line_number, char kind, const std::string& header)>;
void for_each_include(const std::string& text, const Seen& see) {
    static const std::regex kInclude{R"(^\s*#\s*include\s*(["<])([^">]+)[">].*)"};
    std::istringstream lines{text};
    std::smatch match;
    std::size_t line_number = 0;
    for (std::string line; std::getline(lines, line);) {
        ++line_number;
        if (std::regex_match(line, match, kInclude)) see(line_number, *match[1].first, match[2]);
    }
}

std::string place(const std::string& path, std::size_t line_number) {
    return path + ":" + std::to_string(line_number) + ": ";
}

/// base/system is for every folder with effects. It is not installed, so installed headers cannot include it.
bool may_include(const std::string& path, const std::string& to) {
    const auto from = folder_of(path);
    if (to != "base/system") return to == from || kFolders.at(from).may_include.contains(to);
    const bool installed = path.ends_with(".hpp") && (path.starts_with("client/") || path.starts_with("recipes/"));
    return !kFolders.at(from).pure && !installed;
}

void check_includes(const std::string& path, const std::string& text, const Sources& sources, Findings& findings) {
    const auto from = folder_of(path);
    const auto& folder = kFolders.at(from);
    for_each_include(text, [&](std::size_t line_number, char kind, const std::string& header) {
        const auto refuse = [&](const std::string& why) {
            findings.push_back(place(path, line_number) + header + " " + why);
        };
        if (kind == '"') {
            if (!may_include(path, folder_of(header))) {
                refuse("is not for " + from);
            } else if (!sources.contains(header)) {
                refuse("is no file of ours");
            }
        } else if (folder.pure && !kExceptions.contains({path, header})) {
            const bool standard = header.find_first_of("./") == std::string::npos;
            if (standard ? kStandardNotForPure.contains(header) : !std::regex_match(header, kLibraryForPure)) {
                refuse("is not for a pure folder");
            }
        }
    });
}

void check_words(const std::string& path, const std::string& text, Findings& findings) {
    if (!kFolders.at(folder_of(path)).pure) return;
    std::istringstream lines{text};
    std::smatch match;
    std::size_t line_number = 0;
    for (std::string line; std::getline(lines, line);) {
        ++line_number;
        const auto code = line.substr(0, line.find("//"));
        if (code.starts_with('#') || !std::regex_search(code, match, kWordNotForPure)) continue;
        if (!kExceptions.contains({path, match.str()})) {
            findings.push_back(place(path, line_number) + match.str() + " is not for a pure folder");
        }
    }
}

/// A file's namespace is a part of its path: `zabd::ops::past` in ops/past, `zabd::tls` in net/tls.
void check_namespace(const std::string& path, const std::string& text, Findings& findings) {
    constexpr std::string_view kEnd = "\n}  // namespace zabd";
    const auto end = text.rfind(kEnd);
    if (end == std::string::npos) return;
    const auto name = text.substr(end + kEnd.size(), text.find('\n', end + 1) - end - kEnd.size());
    const auto as_path = std::regex_replace(name, std::regex("::"), "/") + "/";
    if (path.starts_with("base/") ? !name.empty() : name.empty() || !("/" + path).contains(as_path))
        findings.push_back(path + ": the namespace zabd" + name + " is not its folder's");
}

void check_style(const std::string& path, const std::string& text, Findings& findings) {
    static const std::set<std::string> kLabels{"Use",     "Why",     "Source", "Rules",  "Order",  "Format",
                                               "Effects", "Threads", "Time",   "Errors", "Bounds", "Invariant"};
    static const std::regex kLabel{R"(///? ([A-Z]\w*)  +\S)"};
    std::istringstream lines{text};
    std::smatch match;
    std::size_t line_number = 0;
    for (std::string line; std::getline(lines, line);) {
        ++line_number;
        if (line.contains("return void(")) findings.push_back(place(path, line_number) + "return hides an effect");
        if (line.starts_with("//") && std::regex_search(line, match, kLabel, std::regex_constants::match_continuous) &&
            !kLabels.contains(match[1]))
            findings.push_back(place(path, line_number) + match.str(1) + " is none of the labels in CONTRIBUTING.md");
    }
}

/// Depth first over the includes; a file met again while it is still open closes a cycle. In pure folders, a
/// header also depends on what its .cpp file includes.
void check_cycles(const Sources& sources, Findings& findings) {
    std::set<std::string> open;
    std::set<std::string> done;
    const std::function<void(const std::string&)> visit = [&](const std::string& path) {
        open.insert(path);
        std::set files{path};
        const auto body = path.substr(0, path.rfind('.')) + ".cpp";
        const auto folder = kFolders.find(folder_of(path));
        if (folder != kFolders.end() && folder->second.pure && sources.contains(body)) files.insert(body);
        for (const auto& file : files) {
            for_each_include(sources.at(file), [&](std::size_t line_number, char, const std::string& header) {
                if (header == path && file != path) return;
                if (open.contains(header)) findings.push_back(place(file, line_number) + header + " closes a cycle");
                if (sources.contains(header) && !open.contains(header) && !done.contains(header)) visit(header);
            });
        }
        open.erase(path);
        done.insert(path);
    };
    for (const auto& [path, text] : sources) {
        if (path.ends_with(".hpp") && !done.contains(path)) visit(path);
    }
}

Findings check(const Sources& sources) {
    Findings findings;
    for (const auto& [path, text] : sources) {
        if (!kFolders.contains(folder_of(path))) {
            findings.push_back(path + ": its folder is not in the table of layers");
            continue;
        }
        check_includes(path, text, sources, findings);
        check_words(path, text, findings);
        check_namespace(path, text, findings);
        check_style(path, text, findings);
    }
    check_cycles(sources, findings);
    return findings;
}

Sources read_sources() {
    namespace fs = std::filesystem;
    const fs::path root = zabd::source_root();
    const std::set<std::string> not_product{"build", "tests", "examples", "docs", "scripts"};
    Sources sources;
    for (const auto& top : fs::directory_iterator{root}) {
        const auto name = top.path().filename().string();
        if (!top.is_directory() || name.starts_with('.') || not_product.contains(name)) continue;
        for (const auto& entry : fs::recursive_directory_iterator{top}) {
            const auto extension = entry.path().extension();
            if (extension != ".hpp" && extension != ".cpp") continue;
            std::ostringstream text;
            text << std::ifstream{entry.path()}.rdbuf();
            sources.emplace(entry.path().lexically_relative(root).generic_string(), text.str());
        }
    }
    return sources;
}

}  // namespace

TEST_CASE("the sources keep to the layers", "[layering]") {
    const auto sources = read_sources();
    REQUIRE(sources.contains("base/ids.hpp"));
    for (const auto& finding : check(sources)) FAIL_CHECK(finding);
}

TEST_CASE("the table of layers has no cycle", "[layering]") {
    auto left = kFolders;
    const auto is_lowest = [&](const auto& folder) {
        return std::ranges::none_of(folder.second.may_include, [&](const auto& name) { return left.contains(name); });
    };
    while (std::erase_if(left, is_lowest) != 0) {
    }
    for (const auto& [name, rules] : left) FAIL_CHECK(name + " is in a cycle, or above one");
}

TEST_CASE("a breach of the layers is told with file and line", "[layering]") {
    struct Case {
        std::string path, text, finding;
    };
    const auto c = GENERATE(values<Case>({
        {"znode/a.cpp", "#include \"wire/known.hpp\"\n", ""},
        {"base/bytes.hpp", "#include <atomic>\n", ""},
        {"server/a.cpp", "#include <boost/asio.hpp>\nauto now = std::chrono::steady_clock::now();\n", ""},
        {"znode/a.cpp", "int a;  // unlike steady_clock\n", ""},
        {"znode/a.cpp", "#include \"session/known.hpp\"\n", "znode/a.cpp:1: session/known.hpp is not for znode"},
        {"wire/a.hpp", "\n#include \"znode/known.hpp\"\n", "wire/a.hpp:2: znode/known.hpp is not for wire"},
        {"net/a.cpp", "#include \"server/known.hpp\"\n", "net/a.cpp:1: server/known.hpp is not for net"},
        {"server/a.cpp", "#include \"znode/known.hpp\"\n", "server/a.cpp:1: znode/known.hpp is not for server"},
        {"client/a.cpp", "#include \"base/system/known.hpp\"", ""},
        {"client/a.hpp", "#include \"base/system/known.hpp\"",
         "client/a.hpp:1: base/system/known.hpp is not for client"},
        {"base/a.cpp", "#include \"base/system/known.hpp\"", "base/a.cpp:1: base/system/known.hpp is not for base"},
        {"zab/a.cpp", "#include \"known.hpp\"\n", "zab/a.cpp:1: known.hpp is not for zab"},
        {"zab/a.cpp", "#include \"zab/gone.hpp\"\n", "zab/a.cpp:1: zab/gone.hpp is no file of ours"},
        {"zab/a.cpp", "#include <mutex>\n", "zab/a.cpp:1: mutex is not for a pure folder"},
        {"zab/a.cpp", "#include <sys/socket.h>\n", "zab/a.cpp:1: sys/socket.h is not for a pure folder"},
        {"zab/a.cpp", "auto t = steady_clock::now();\n", "zab/a.cpp:1: steady_clock is not for a pure folder"},
        {"core/a.cpp", "\n\nrand();", "core/a.cpp:3: rand is not for a pure folder"},
        {"core/clients/a.cpp", "rand();", "core/clients/a.cpp:1: rand is not for a pure folder"},
        {"wire/a.hpp", "#include \"wire/a.hpp\"", "wire/a.hpp:1: wire/a.hpp closes a cycle"},
        {"net/http/a.hpp", "\n}  // namespace zabd::http\n", ""},
        {"admin/a.hpp", "\n}  // namespace zabd::net\n", "admin/a.hpp: the namespace zabd::net is not its folder's"},
        {"net/a.hpp", "// Errors    none", ""},
        {"net/a.hpp", "// Leader    proposes", "net/a.hpp:1: Leader is none of the labels in CONTRIBUTING.md"},
        {"net/a.cpp", "return void(a = 1);", "net/a.cpp:1: return hides an effect"},
        {"misc/a.hpp", "", "misc/a.hpp: its folder is not in the table of layers"},
    }));
    CAPTURE(c.path, c.text);
    Sources sources{{c.path, c.text}};
    for (const auto& [folder, rules] : kFolders) sources.emplace(folder + "/known.hpp", "");
    CHECK(check(sources) == (c.finding.empty() ? Findings{} : Findings{c.finding}));
}

TEST_CASE("files that include each other are told", "[layering]") {
    const Sources sources{{"wire/a.hpp", "#include \"wire/b.hpp\""}, {"wire/b.hpp", "#include \"wire/a.hpp\""}};
    CHECK(check(sources) == Findings{"wire/b.hpp:1: wire/a.hpp closes a cycle"});
}

TEST_CASE("in a pure folder, a cycle through a .cpp file is a cycle too", "[layering]") {
    const Sources sources{{"zab/a.hpp", "#include \"zab/b.hpp\""},
                          {"zab/b.hpp", ""},
                          {"zab/b.cpp", "#include \"zab/b.hpp\"\n#include \"zab/a.hpp\""}};
    CHECK(check(sources) == Findings{"zab/b.cpp:2: zab/a.hpp closes a cycle"});
}
