#include "server/config/jvm_flags.hpp"

#include "server/config/script_running.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <array>
#include <chrono>
#include <filesystem>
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
    [[nodiscard]] zabd::Result<std::vector<JvmFlag>> read(Scripts scripts = Scripts::kRead) const {
        const auto get = [&](const char* name) {
            const auto variable = environment.find(name);
            return variable == environment.end() ? nullptr : variable->second.c_str();
        };
        return read_jvm_flags(directory.path() / "zoo.cfg", get, scripts);
    }
    /// The certain ones with their places, or the error.
    [[nodiscard]] Strings flags() const {
        const auto all = read();
        if (!all) return {all.error().where};
        Strings found;
        for (const auto& flag : *all)
            if (flag.certain) found.push_back(flag.place + " " + flag.text);
        return found;
    }
    [[nodiscard]] Strings zookeepers_flags(Scripts scripts) const {
        const auto all = read(scripts);
        if (!all) return {all.error().where};
        Strings found;
        for (const auto& flag : *all)
            if (flag.text.starts_with("-Dzookeeper.ssl.")) found.push_back(flag.text.substr(16));
        return found;
    }
};

/// In these scripts, ZK stands for the beginning of a flag that restricts access.
std::string with_prefixes(std::string script) {
    for (auto at = script.find("ZK"); at != script.npos; at = script.find("ZK"))
        script.replace(at, 2, "-Dzookeeper.ssl.");
    return script;
}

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
        {"\xef\xbb\xbfJVMFLAGS=\"-Da \\\r\n -Db\"\r\nKAFKA_OPTS=-Dc\r\n",
         {"java.env:1 -Da", "java.env:1 -Db", "java.env:3 -Dc"}},
        {"JVMFLAGS=\"-Da=1 -Db=1 -Dc=$(date)\"\n[ -n \"$X\" ] && JVMFLAGS+=' -Da=2'", {"java.env:1 -Db=1"}},
    }));
    CAPTURE(c.script);
    Installation installation;
    installation.write("java.env", c.script);
    CHECK(installation.flags() == c.flags);
}

TEST_CASE("what is read without a shell is what bash makes of it", "[server][jvm_flags]") {
    const auto [script, flags] = GENERATE(table<std::string, Strings>({
        {"LOGIN='ZKa=1 ZKb=2'\nexport SERVER_JVMFLAGS=\"$SERVER_JVMFLAGS $LOGIN\"", {"a=1", "b=2"}},
        {"D=/etc; F=${D}/k\nJVMFLAGS=ZKa=$F.p12; D=/other", {"a=/etc/k.p12"}},
        {". \"$ZOOCFGDIR/more.env\" 2>/dev/null\nJVMFLAGS+=\" $MORE\"", {"more=1"}},
        {"JVMFLAGS='ZKa=p$w`d' KAFKA_OPTS=\"ZKb=\\$x\\y$\"", {"a=p$w`d", "b=$x\\y$"}},
        {"E=; JVMFLAGS=\"ZKa=${E:-1} ZKb=x${E-1} ZKc=${NOT_SET-${E:-2}}\"", {"a=1", "b=x", "c=2"}},
        {"JVMFLAGS=ZKa=1\nunset JVMFLAGS\ndeclare -x PULSAR_EXTRA_OPTS=ZKb=2#3", {"b=2#3"}},
        {"JVMFLAGS=\"-Xmx$((2 * (1 + 1)))m -Xloggc:gc-$(echo \")\").log ZKa=1 -Dzookeeper.log.dir=$LOGS\"", {"a=1"}},
        {"JVMFLAGS=ZKa=1\nif [[ -n $X && $X =~ ^(a|b)$ ]]; then\n GC=-Xa\nelse GC='-Xb -Dc=d'; fi\nJVMFLAGS+=\" $GC\"",
         {"a=1"}},
        {"case $X in a|b) JVMFLAGS+=' -Xa' ;; (c) ;; *) JVMFLAGS=-Xb ;; esac\nJVMFLAGS+=' ZKa=1'", {"a=1"}},
        {"for j in a b; do P=$j:$P; done\nf() { echo \"$1\" >&2; }\nulimit -c 0\nJVMFLAGS=ZKa=1", {"a=1"}},
        {"JVMFLAGS=ZKa=1; unset -f JVMFLAGS", {"a=1"}},
        {"H=1g; [ -d /no ] && H=2g\nEXTRA_ARGS=\"-Xmx$H ZKa=1 -Xloggc:${HOSTNAME%%.*}.log\"", {"a=1"}},
        {"[ -f /no/such.env ] && . /no/such.env\n[ -d / ] || exit 1\nJVMFLAGS=ZKa=1", {"a=1"}},
    }));
    CAPTURE(script);
    Installation installation;
    installation.write("java.env", with_prefixes(script));
    installation.write("more.env", with_prefixes("MORE=ZKmore=1\n"));
    CHECK(installation.zookeepers_flags(Scripts::kRead) == flags);
    CHECK(installation.zookeepers_flags(Scripts::kRun) == flags);
}

TEST_CASE("what could set one of ZooKeeper's flags is refused with its line, or left to bash", "[server][jvm_flags]") {
    const auto [script, error, flags] = GENERATE(table<std::string, std::string, Strings>({
        {"if true; then\n JVMFLAGS=ZKa=1\nfi", "java.env:2: it sets a variable under a condition", {"a=1"}},
        {"JVMFLAGS=ZKa=1\nfalse ||\n JVMFLAGS=-Xmx1g", "java.env:3: it sets a variable under a condition", {}},
        {"V=1\ntrue && V=2\nJVMFLAGS=ZKa=$V", "java.env:2: it sets a variable under a condition", {"a=2"}},
        {"true && V=-x\nJVMFLAGS=ZKa=$V", "java.env:1: it sets a variable under a condition", {"a=-x"}},
        {"true && S=' ZKa=1'\nJVMFLAGS=-Xmx1g$S", "java.env:1: it sets a variable under a condition", {"a=1"}},
        {"JVMFLAGS=\"-Xmx1g$(echo ' ZKa=1')\"", "java.env:1: it computes a value", {"a=1"}},
        {"S=ZKa=1\nJVMFLAGS=\"-Xmx1g${S:+ $S}\"", "java.env:2: it computes a value", {"a=1"}},
        {"case $1 in start*) JVMFLAGS=ZKa=${ZOOCFG##*/};; esac", "java.env:1: it sets a variable", {"a=zoo.cfg"}},
        {"source <(cat $ZOOCFGDIR/more.env)", "java.env:1: it has a command in place of a file", {"more=1"}},
        {"export A=ZKa=1 JVMFLAGS=$A", "java.env:1: it uses a variable in the command that sets it", {}},
        {"JVMFLAGS=ZKa=1 true", "java.env:1: it sets a variable under a condition", {}},
        {"(JVMFLAGS=ZKa=1)", "java.env:1: it sets a variable under a condition", {}},
        {"JVMFLAGS=ZKa=1 | cat", "java.env:1: it sets a variable under a condition", {}},
        {"true && return\nJVMFLAGS=ZKa=1", "java.env:2: it sets a variable under a condition", {}},
        {"[ -f $ZOOCFGDIR/more.env ] && . $ZOOCFGDIR/more.env", "more.env:1: it sets a variable under", {"more=1"}},
        {"JVMFLAGS=$(echo ZKa=1)", "java.env:1: it computes a value, so the flags in JVMFLAGS", {"a=1"}},
        {"\nKAFKA_OPTS=ZKa=`echo 1`", "java.env:2: it computes a value, so the flags in KAFKA_OPTS", {"a=1"}},
        {"N=$(echo zookeeper.ssl.a)\nJVMFLAGS=-D$N=1", "java.env:1: it computes a value", {"a=1"}},
        {": ${JVMFLAGS:=ZKa=1}", "java.env:1: it computes a value", {"a=1"}},
        {"JVMFLAGS=ZKa=$NOT_SET", "java.env:1: NOT_SET is not set", {"a="}},
        {"for f in ZKa=1; do JVMFLAGS=$f; done", "java.env:1: it sets a variable in a loop", {"a=1"}},
        {"f() {\n JVMFLAGS=$X; }\nJVMFLAGS=; X=ZKa=1; f", "java.env:2: it sets a variable in a loop, a fun", {"a=1"}},
        {"function f\n{ JVMFLAGS=ZKa=1; }\nunset JVMFLAGS; f", "java.env:2: it sets a variable in a loop", {"a=1"}},
        {"JVMFLAGS=(ZKa ZKb)", "java.env:1: it sets a variable in a loop, a function or an array", {"a"}},
        {"eval JVM'FLAGS=ZKa=1'", "java.env:1: it runs eval", {"a=1"}},
        {"E=eval; $E JVMFLAGS=ZKa=1", "java.env:1: it runs a command that is not known", {"a=1"}},
        {"export $(echo JVMFLAGS=ZKa=1)", "java.env:1: it declares a variable in a way", {"a=1"}},
        {"printf -v JVMFLAGS %s ZKa=1", "java.env:1: it runs printf", {"a=1"}},
        {"read JVMFLAGS <<END\nZKa=1\nEND", "java.env:1: it has a here-document", {"a=1"}},
        {". \"$(dirname \"$BASH_SOURCE\")/more.env\"", "java.env:1: it reads a file whose absolute path", {"more=1"}},
    }));
    CAPTURE(script);
    Installation installation;
    installation.write("java.env", with_prefixes(script));
    installation.write("more.env", with_prefixes("JVMFLAGS=ZKmore=1\n"));
    const auto read = installation.read();
    REQUIRE_FALSE(read);
    CHECK(read.error().where.substr(0, error.size()) == error);
    CHECK(read.error().where.contains("--run-scripts"));
    CHECK(installation.zookeepers_flags(Scripts::kRun) == flags);
}

TEST_CASE("a script whose flags may be missing is an error, also if bash would go on", "[server][jvm_flags]") {
    const auto [script, when_read, when_run] = GENERATE(table<std::string, std::string, std::string>({
        {"JVMFLAGS=\"-Da", "java.env:1: a quote is not closed", "unexpected EOF"},
        {"if true; then X=1", "java.env:1: a compound command is not closed", "syntax error"},
        {". /no/such.env", "java.env:1: /no/such.env does not exist", "/no/such.env: No such file"},
        {"JVMFLAGS=$(no-such-vault read)", "java.env:1: it computes", "java.env: line 1: command not found"},
        {"JVMFLAGS=-Xa ZKpassword=hush", "java.env:1: it runs a command", "java.env: line 1: command not found"},
        {"exec true", "java.env:1: it runs exec", "java.env has ended the shell"},
        {"JVMFLAGS=@/flags", "java.env:1: @/flags names a file of flags", "JVMFLAGS: @/flags names a file"},
        {"JVMFLAGS='ZKa=\"1\"'", "java.env:1: -Dzookeeper.ssl.a has quotes", "-Dzookeeper.ssl.a has quotes"},
        {"JVMFLAGS=\"'ZKa=1'\"", "java.env:1: '-Dzookeeper.ssl.a has quotes", "-Dzookeeper.ssl.a has quotes"},
    }));
    CAPTURE(script);
    Installation installation;
    installation.write("java.env", with_prefixes(script));
    for (const auto scripts : {Scripts::kRead, Scripts::kRun}) {
        const auto read = installation.read(scripts);
        REQUIRE_FALSE(read);
        CAPTURE(read.error().where);
        CHECK(read.error().where.contains(scripts == Scripts::kRead ? when_read : when_run));
        CHECK_FALSE(read.error().where.contains("hush"));
    }
}

TEST_CASE("reading a script runs nothing, and ends whatever it says", "[server][jvm_flags]") {
    Installation installation;
    installation.write("java.env", "touch $ZOOCFGDIR/ran; X=$(touch $ZOOCFGDIR/ran)");
    CHECK(installation.flags().empty());
    CHECK_FALSE(std::filesystem::exists(installation.directory.path() / "ran"));

    installation.write("java.env", ". $ZOOCFGDIR/java.env");
    CHECK(installation.flags().at(0).starts_with("java.env:1: it reads too many files"));
    std::string doubling = "JVMFLAGS=-Xa;";
    for (int i = 0; i < 60; ++i) doubling += "JVMFLAGS=\"$JVMFLAGS $JVMFLAGS\";";
    installation.write("java.env", doubling);
    CHECK(installation.flags().at(0).starts_with("java.env:1: its value is too long"));

    std::filesystem::create_symlink("/no/such.env", installation.directory.path() / "zookeeper-env.sh");
    CHECK(installation.flags().at(0).contains("zookeeper-env.sh is a link to a file that does not exist"));
}

TEST_CASE("bash gets only so much time", "[server][jvm_flags]") {
    Installation installation;
    installation.write("java.env", "kill -STOP $$");
    const std::array scripts{installation.directory.path() / "java.env"};
    const std::array variables{"JVMFLAGS"};
    const auto run = run_scripts({"/zoo.cfg", scripts, variables, std::chrono::milliseconds(10)});
    CHECK(run.error().where.ends_with("java.env has not ended within 10 ms"));
}

TEST_CASE("a link to zoo.cfg does not leave its flags behind", "[server][jvm_flags]") {
    Installation site, service;
    site.write("zoo.cfg", "");
    site.write("environment", "JAVA_OPTS=-Xmx1g");
    std::filesystem::create_symlink(site.directory.path() / "zoo.cfg", service.directory.path() / "zoo.cfg");
    CHECK(service.flags().empty());
    site.write("java.env", with_prefixes("JVMFLAGS=ZKa=1"));
    CHECK(service.flags().at(0).contains("java.env beside its target may set ZooKeeper's flags"));
    std::filesystem::create_symlink(site.directory.path() / "java.env", service.directory.path() / "java.env");
    CHECK(service.zookeepers_flags(Scripts::kRead) == Strings{"a=1"});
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

TEST_CASE("the variables of Kafka, Pulsar and the JVM count, and a $ in them is text", "[server][jvm_flags]") {
    const std::string name = GENERATE("KAFKA_OPTS", "KAFKA_JMX_OPTS", "EXTRA_ARGS", "PULSAR_EXTRA_OPTS",
                                      "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");
    Installation installation;
    installation.environment = {{name, "-Dzookeeper.ssl.keyStore.password=pa$$word"}};
    CHECK(installation.flags() == Strings{name + " -Dzookeeper.ssl.keyStore.password=pa$$word"});
}
