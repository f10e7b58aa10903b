#include "config/jvm_flags.hpp"

#include "config/script_running.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

using namespace zabd::config;
using Strings = std::vector<std::string>;

namespace {

/// An old installation's directory, and the environment in which its server starts.
struct Installation {
    zabd::storage::TemporaryDirectory directory;
    std::map<std::string, std::string> environment;

    void write(const std::string& name, const std::string& text) const {
        std::ofstream{directory.path() / name} << text;
        std::filesystem::permissions(directory.path() / name, std::filesystem::perms(0644));
    }
    [[nodiscard]] zabd::Result<std::vector<JvmFlag>> read(Scripts scripts = Scripts::kIfTrusted) const {
        const auto get = [&](const char* name) {
            const auto variable = environment.find(name);
            return variable == environment.end() ? nullptr : variable->second.c_str();
        };
        return read_jvm_flags(directory.path() / "zoo.cfg", get, scripts);
    }
    /// With their places, or the error.
    [[nodiscard]] Strings flags() const {
        const auto all = read();
        if (!all) return {all.error().where};
        Strings found;
        for (const auto& flag : *all) found.push_back(flag.place + " " + flag.text);
        return found;
    }
    [[nodiscard]] Strings zookeepers_flags(Scripts scripts = Scripts::kIfTrusted) const {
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

TEST_CASE("an installation without flags has none", "[config][jvm_flags]") { CHECK(Installation().flags().empty()); }

TEST_CASE("flags stand in scripts as people write them", "[config][jvm_flags]") {
    struct Case {
        std::string script;
        Strings flags;
    };
    const auto c = GENERATE(values<Case>({
        {"export SERVER_JVMFLAGS=\"-Xmx1g -Da=b\"\n", {"SERVER_JVMFLAGS -Xmx1g", "SERVER_JVMFLAGS -Da=b"}},
        {"# JVMFLAGS=-Da\n\nJVMFLAGS='-Db' # -Dc\nCLIENT_JVMFLAGS=-Dd\n", {"JVMFLAGS -Db"}},
        {"JVMFLAGS=\"-Da \\\n  -Db\n\t-Dc\"\nexport JVMFLAGS", {"JVMFLAGS -Da", "JVMFLAGS -Db", "JVMFLAGS -Dc"}},
        {"JVMFLAGS=-Da; JVMFLAGS=-Db", {"JVMFLAGS -Db"}},
        {"KAFKA_OPTS=-Da=\xe4\xa0\x85", {"KAFKA_OPTS -Da=\xe4\xa0\x85"}},
    }));
    CAPTURE(c.script);
    Installation installation;
    installation.write("java.env", c.script);
    CHECK(installation.flags() == c.flags);
}

TEST_CASE("the flags are what bash makes of a script", "[config][jvm_flags]") {
    const auto [script, flags] = GENERATE(table<std::string, Strings>({
        {"LOGIN='ZKa=1 ZKb=2'\nexport SERVER_JVMFLAGS=\"$SERVER_JVMFLAGS $LOGIN\"", {"a=1", "b=2"}},
        {"D=/etc; F=${D}/k\nJVMFLAGS=ZKa=$F.p12; D=/other", {"a=/etc/k.p12"}},
        {". \"$ZOOCFGDIR/other.env\" 2>/dev/null\nJVMFLAGS+=\" $MORE\"", {"more=1"}},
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
        {"if true; then\n JVMFLAGS=ZKa=1\nfi", {"a=1"}},
        {"JVMFLAGS=ZKa=1\nfalse ||\n JVMFLAGS=-Xmx1g", {}},
        {"V=1\ntrue && V=2\nJVMFLAGS=ZKa=$V", {"a=2"}},
        {"true && V=-x\nJVMFLAGS=ZKa=$V", {"a=-x"}},
        {"true && S=' ZKa=1'\nJVMFLAGS=-Xmx1g$S", {"a=1"}},
        {"JVMFLAGS=\"-Xmx1g$(echo ' ZKa=1')\"", {"a=1"}},
        {"S=ZKa=1\nJVMFLAGS=\"-Xmx1g${S:+ $S}\"", {"a=1"}},
        {"case $1 in start*) JVMFLAGS=ZKa=${ZOOCFG##*/};; esac", {"a=zoo.cfg"}},
        {"source <(cat $ZOOCFGDIR/more.env)", {"more=1"}},
        {"export A=ZKa=1 JVMFLAGS=$A", {}},
        {"JVMFLAGS=ZKa=1 true", {}},
        {"(JVMFLAGS=ZKa=1)", {}},
        {"JVMFLAGS=ZKa=1 | cat", {}},
        {"true && return\nJVMFLAGS=ZKa=1", {}},
        {"[ -f $ZOOCFGDIR/more.env ] && . $ZOOCFGDIR/more.env", {"more=1"}},
        {"JVMFLAGS=$(echo ZKa=1)", {"a=1"}},
        {"\nKAFKA_OPTS=ZKa=`echo 1`", {"a=1"}},
        {"N=$(echo zookeeper.ssl.a)\nJVMFLAGS=-D$N=1", {"a=1"}},
        {": ${JVMFLAGS:=ZKa=1}", {"a=1"}},
        {"JVMFLAGS=ZKa=$NOT_SET", {"a="}},
        {"for f in ZKa=1; do JVMFLAGS=$f; done", {"a=1"}},
        {"f() {\n JVMFLAGS=$X; }\nJVMFLAGS=; X=ZKa=1; f", {"a=1"}},
        {"function f\n{ JVMFLAGS=ZKa=1; }\nunset JVMFLAGS; f", {"a=1"}},
        {"JVMFLAGS=(ZKa ZKb)", {"a"}},
        {"eval JVM'FLAGS=ZKa=1'", {"a=1"}},
        {"E=eval; $E JVMFLAGS=ZKa=1", {"a=1"}},
        {"export $(echo JVMFLAGS=ZKa=1)", {"a=1"}},
        {"printf -v JVMFLAGS %s ZKa=1", {"a=1"}},
        {"read JVMFLAGS <<END\nZKa=1\nEND", {"a=1"}},
        {". \"$(dirname \"$BASH_SOURCE\")/more.env\"", {"more=1"}},
        {"JAVA=$(false) || true\nJVMFLAGS=ZKa=1\n[ -f /no/such.env ] && . /no/such.env", {"a=1"}},
    }));
    CAPTURE(script);
    Installation installation;
    installation.write("java.env", with_prefixes(script));
    installation.write("more.env", with_prefixes("JVMFLAGS=ZKmore=1\n"));
    installation.write("other.env", with_prefixes("MORE=ZKmore=1\n"));
    CHECK(installation.zookeepers_flags() == flags);
    CHECK(installation.zookeepers_flags(Scripts::kRun) == flags);
}

TEST_CASE("a script whose flags may be missing is an error, also if bash would go on", "[config][jvm_flags]") {
    const auto [script, error] = GENERATE(table<std::string, std::string>({
        {"JVMFLAGS=\"-Da", "unexpected EOF"},
        {"if true; then X=1", "syntax error"},
        {". /no/such.env", "/no/such.env: No such file"},
        {"JVMFLAGS=$(no-such-vault read)", "java.env: line 1: command not found"},
        {"JVMFLAGS=-Xa ZKpassword=hush", "java.env: line 1: command not found"},
        {"\nJVMFLAGS=\"ZKa=${hush hush}\"", "java.env: line 2: bad substitution"},
        {"export JVMFLAGS=-Xa ZKpassword=hush", "java.env: line 1: not a valid identifier"},
        {"readonly JVMFLAGS\nJVMFLAGS=ZKa=hush", "java.env: line 2: readonly variable"},
        {"exec true", "java.env has ended the shell"},
        {"JVMFLAGS=@/flags", "JVMFLAGS: @/flags names a file"},
        {"JVMFLAGS='ZKa=\"1\"'", "-Dzookeeper.ssl.a has quotes"},
        {"JVMFLAGS=\"'ZKa=1'\"", "-Dzookeeper.ssl.a has quotes"},
        {"A=on\r\n[ $A = on ] && JVMFLAGS=ZKa=1\r\n", "java.env has CRLF line ends"},
        {"\xef\xbb\xbfJVMFLAGS=ZKa=1\n", "java.env has CRLF line ends or a byte order mark"},
        {"# flags\rJVMFLAGS=ZKa=1\r", "java.env has lines that end with CR alone"},
        {std::string("\xff\xfe#\0", 4), "java.env is in UTF-16"},
        {". \"$ZOOCFGDIR/from windows\"\n[ $A = on ] && JVMFLAGS=ZKa=1", "from windows has CRLF line ends"},
    }));
    CAPTURE(script);
    Installation installation;
    installation.write("java.env", with_prefixes(script));
    installation.write("from windows", "A=on\r\n");
    for (const auto scripts : {Scripts::kIfTrusted, Scripts::kRun}) {
        const auto read = installation.read(scripts);
        REQUIRE_FALSE(read);
        CAPTURE(read.error().where);
        CHECK(read.error().where.contains(error));
        CHECK_FALSE(read.error().where.contains("hush"));
    }
}

TEST_CASE("a failed command in a subshell is an error, unless the scripts were asked for", "[config][jvm_flags]") {
    const std::string line = GENERATE("LOGIN=$(false)", "export LOGIN=\"`false`\"", ". <(false) 2>/dev/null");
    Installation installation;
    installation.write("java.env", with_prefixes("\n" + line + "\nJVMFLAGS=\"ZKa=1 $LOGIN\""));
    CHECK(installation.flags().at(0).contains("java.env: line 2: a command in a subshell fails"));
    CHECK(installation.zookeepers_flags(Scripts::kRun) == Strings{"a=1"});
}

TEST_CASE("a script that others can change runs only if it is asked for", "[config][jvm_flags]") {
    const std::string open = GENERATE("", "elsewhere", "elsewhere/flags");
    const auto others = GENERATE(std::filesystem::perms::group_write, std::filesystem::perms::others_write);
    Installation installation;
    const auto& directory = installation.directory.path();
    std::filesystem::create_directory(directory / "elsewhere");
    std::filesystem::permissions(directory / "elsewhere", std::filesystem::perms::owner_all);
    installation.write("elsewhere/flags", with_prefixes(": >$ZOOCFGDIR/ran; JVMFLAGS=ZKa=1"));
    std::filesystem::create_symlink("elsewhere/flags", directory / "java.env");
    const auto path = open.empty() ? directory : directory / open;
    std::filesystem::permissions(path, others, std::filesystem::perm_options::add);

    const auto refusal = installation.flags().at(0);
    CHECK(refusal.contains("another user can change " + path.string() + ". "));
    CHECK(refusal.contains("--run-scripts"));
    CHECK_FALSE(std::filesystem::exists(directory / "ran"));
    CHECK(installation.zookeepers_flags(Scripts::kRun) == Strings{"a=1"});
}

TEST_CASE("a directory that others can write is harmless if it is sticky, or has no script", "[config][jvm_flags]") {
    Installation installation;
    std::filesystem::permissions(installation.directory.path(), std::filesystem::perms::all);
    installation.write("java.env", "");
    CHECK(installation.flags().empty());
    std::filesystem::permissions(installation.directory.path(), std::filesystem::perms(01777));
    installation.write("java.env", "JVMFLAGS=-Da");
    CHECK(installation.flags() == Strings{"JVMFLAGS -Da"});
}

TEST_CASE("after the image's shell has run its scripts, only Debian's is left", "[config][jvm_flags]") {
    Installation installation;
    installation.environment = {{"ZABD_SCRIPTS_ARE_SOURCED", "true"}};
    std::filesystem::permissions(installation.directory.path(), std::filesystem::perms(0775));
    installation.write("java.env", "JVMFLAGS=-Da");
    installation.write("environment", "JAVA_OPTS=-Db");
    CHECK(installation.flags() == Strings{"JAVA_OPTS -Db"});
}

TEST_CASE("a link to a missing script is an error", "[config][jvm_flags]") {
    Installation installation;
    std::filesystem::create_symlink("/no/such.env", installation.directory.path() / "zookeeper-env.sh");
    CHECK(installation.flags().at(0).contains("zookeeper-env.sh is a link to a file that does not exist"));
}

TEST_CASE("bash gets only so much time", "[config][jvm_flags]") {
    Installation installation;
    installation.write("java.env", "kill -STOP $$");
    const std::array scripts{installation.directory.path() / "java.env"};
    const std::array variables{"JVMFLAGS"};
    const auto run = run_scripts({"/zoo.cfg", scripts, variables, std::chrono::milliseconds(10)});
    CHECK(run.error().where.ends_with("java.env has not ended within 10 ms"));
}

TEST_CASE("a link to zoo.cfg does not leave its flags behind", "[config][jvm_flags]") {
    Installation site, service;
    site.write("zoo.cfg", "");
    std::filesystem::create_symlink(site.directory.path() / "zoo.cfg", service.directory.path() / "zoo.cfg");
    CHECK(service.flags().empty());
    site.write("environment", "JAVA_OPTS=-Xmx1g");
    CHECK(service.flags().at(0).contains("environment beside its target may set ZooKeeper's flags"));
    service.write("environment", "");
    CHECK(service.flags().empty());
    site.write("java.env", with_prefixes("JVMFLAGS=ZKa=1"));
    CHECK(service.flags().at(0).contains("java.env beside its target may set ZooKeeper's flags"));
    std::filesystem::create_symlink(site.directory.path() / "java.env", service.directory.path() / "java.env");
    CHECK(service.zookeepers_flags() == Strings{"a=1"});
}

TEST_CASE("the environment comes before the scripts, which may go on with it", "[config][jvm_flags]") {
    Installation installation;
    installation.environment = {{"SERVER_JVMFLAGS", "-Da -Db"}, {"JVMFLAGS", "-Dc"}, {"JAVA_OPTS", "-Dd"}};
    CHECK(installation.flags() == Strings{"SERVER_JVMFLAGS -Da", "SERVER_JVMFLAGS -Db", "JVMFLAGS -Dc"});
    installation.write("java.env", "SERVER_JVMFLAGS=\"-De $SERVER_JVMFLAGS\"\nJVMFLAGS=\n");
    installation.write("environment", "JAVA_OPTS=-Df\n");
    for (const auto& [name, value] : installation.environment) ::setenv(name.c_str(), value.c_str(), 1);  // for bash
    const auto flags = installation.flags();
    for (const auto& [name, value] : installation.environment) ::unsetenv(name.c_str());
    CHECK(flags == Strings{"SERVER_JVMFLAGS -De", "SERVER_JVMFLAGS -Da", "SERVER_JVMFLAGS -Db", "JAVA_OPTS -Df"});
}

TEST_CASE("the variables of Kafka, Pulsar and the JVM count, and a $ in them is text", "[config][jvm_flags]") {
    const std::string name = GENERATE("KAFKA_OPTS", "KAFKA_JMX_OPTS", "EXTRA_ARGS", "PULSAR_EXTRA_OPTS",
                                      "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");
    Installation installation;
    installation.environment = {{name, "-Dzookeeper.ssl.keyStore.password=pa$$word"}};
    CHECK(installation.flags() == Strings{name + " -Dzookeeper.ssl.keyStore.password=pa$$word"});
}
