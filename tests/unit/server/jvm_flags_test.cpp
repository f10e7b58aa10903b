#include "server/config/jvm_flags.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <fstream>
#include <map>
#include <string>
#include <vector>

using namespace zabd::server;
using Strings = std::vector<std::string>;

namespace {

/// An old installation's directory, and the environment in which its server starts.
struct Installation {
    zabd::storage::TemporaryDirectory directory;
    std::map<std::string, std::string> environment;

    void write(const std::string& name, const std::string& text) const {
        std::ofstream{directory.path() / name} << text;
    }
    [[nodiscard]] Strings flags() const {
        Strings found;
        const auto get = [&](const char* name) {
            const auto variable = environment.find(name);
            return variable == environment.end() ? nullptr : variable->second.c_str();
        };
        for (const auto& flag : read_jvm_flags(directory.path(), get)) found.push_back(flag.place + " " + flag.text);
        return found;
    }
};

}  // namespace

TEST_CASE("an installation without flags has none", "[server][jvm_flags]") { CHECK(Installation().flags().empty()); }

TEST_CASE("flags stand in scripts as people write them", "[server][jvm_flags]") {
    struct Case {
        std::string script;
        Strings flags;
    };
    const auto c = GENERATE(values<Case>({
        {"export SERVER_JVMFLAGS=\"-Xmx1g -Da=b\"\n", {"java.env:1 -Xmx1g", "java.env:1 -Da=b"}},
        {"# JVMFLAGS=-Da\n\nJVMFLAGS='-Db' # -Dc\nCLIENT_JVMFLAGS=-Dd\n", {"java.env:3 -Db"}},
        {"JVMFLAGS=\"-Da \\\n  -Db\"\nexport JVMFLAGS", {"java.env:1 -Da", "java.env:1 -Db"}},
        {"JVMFLAGS=-Da\nJVMFLAGS=\"$JVMFLAGS -Db\"\nJVMFLAGS+=\" -Dc\"",
         {"java.env:1 -Da", "java.env:2 -Db", "java.env:3 -Dc"}},
        {"JVMFLAGS=-Da; JVMFLAGS=-Db", {"java.env:1 -Db"}},
        {"if [ -z \"$X\" ]; then\n  JVMFLAGS=\"${JVMFLAGS:-} -Da=$X\"\nfi", {"java.env:2 -Da=$X"}},
        {"JVMFLAGS=\"-Da", {"java.env:1 -Da"}},
    }));
    CAPTURE(c.script);
    Installation installation;
    installation.write("java.env", c.script);
    CHECK(installation.flags() == c.flags);
}

TEST_CASE("the environment comes before the scripts, which may go on with it", "[server][jvm_flags]") {
    Installation installation;
    installation.environment = {{"SERVER_JVMFLAGS", "-Da -Db"}, {"JVMFLAGS", "-Dc"}, {"JAVA_OPTS", "-Dd"}};
    CHECK(installation.flags() == Strings{"SERVER_JVMFLAGS -Da", "SERVER_JVMFLAGS -Db", "JVMFLAGS -Dc"});
    installation.write("java.env", "SERVER_JVMFLAGS=\"-De $SERVER_JVMFLAGS\"\nJVMFLAGS=\n");
    installation.write("environment", "JAVA_OPTS=-Df\n");
    CHECK(installation.flags() ==
          Strings{"java.env:1 -De", "SERVER_JVMFLAGS -Da", "SERVER_JVMFLAGS -Db", "environment:1 -Df"});
}
