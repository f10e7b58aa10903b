"""The installed <zabd/zabd.hpp> in programs with another Boost or none, and what the other headers say to those."""

import contextlib
import re
import shutil
import signal
import subprocess

import pytest

import harness
from compiling import build_program, other_boost, pkg_config
from ensemble import Ensemble
from secured import JAAS, digest_section, secure_port, secure_settings, written
from simple_programs import PROJECT, ROOT, built_by_cmake, check_exports, check_program
from test_zabctl import PATIENT, binary
from waiting import SECONDS, eventually

pytestmark = pytest.mark.full

SECURED = """
#include <zabd/zabd.hpp>
#include <iostream>
int main(int, char** argv) {
    zabd::simple::Options options;
    options.tls.emplace().ca = argv[2];
    options.tls->certificate = argv[3];
    options.sasl.emplace().user = "ann";
    options.sasl->password = "secret";
    zabd::simple::Client client(argv[1], options);
    client.create("/own", "", zabd::simple::Mode::kPersistent, {{31, "auth", ""}});
    for (const auto& entry : client.get_acl("/own")) std::cout << entry.scheme << '\\n';
}
"""

RELEASING = """
#include <zabd/zabd.hpp>
#include <iostream>
int main(int, char** argv) {
    zabd::simple::Options options;
    options.operation_timeout = std::chrono::seconds(5);
    options.session_timeout = std::chrono::seconds(30);
    zabd::simple::Client client(argv[1], options);
    auto grant = zabd::simple::Lock(client, "/lock").acquire();
    std::cout << "held" << std::endl;
    std::cin.get();
    try {
        grant.release();
    } catch (const zabd::simple::Error& error) {
        std::cout << error.what() << std::endl;
    }
    std::cin.get();
    std::cout << zabd::simple::Lock(client, "/lock").acquire(std::chrono::minutes(1)).has_value() << std::endl;
}
"""

REGISTERED = """
#include <zabd/zabd.hpp>
#include <iostream>
static_assert(ZABD_VERSION_NUMBER >= 600);
int main(int argc, char** argv) {
    using namespace zabd::simple;
    const auto say = [](const std::string& line) { std::cout << line + '\\n' << std::flush; };
    Options options{std::chrono::seconds(4)};
    options.accept_older_state = argc > 2;
    options.log = say;
    Client client(argv[1], options);
    const auto states = client.watch_state([&](State state) { say("state " + std::to_string(int(state))); });
    ServiceRegistry registry(client, "/services");
    const auto announced = registry.announce({"web", "one"});
    const auto watch = registry.watch("web", [&](const auto& all) { say(all.empty() ? "none" : "listed"); });
    std::cin.get();
}
"""


@pytest.fixture
def server(make_server):
    return make_server().start()


def test_the_library_exports_its_own_names_alone(prefix):
    check_exports(next(prefix.rglob("libzabd_simple.so")))


def test_the_header_includes_no_boost(prefix):
    included = harness.run("g++", "-std=c++17", "-M", "-x", "c++", prefix / "include/zabd/zabd.hpp")
    assert "/string" in included and "boost" not in included.replace(str(prefix), "")


def test_the_example_runs_each_job_once(build_project, server):
    command = [build_project(ROOT / "examples/simple") / "scheduler", server.address, "20"]
    copies = [subprocess.Popen(command, stdout=subprocess.PIPE, text=True) for _ in range(2)]
    printed = [line for copy in copies for line in copy.communicate(timeout=120)[0].splitlines()]
    assert sorted(printed) == sorted(f"job {number}" for number in range(1, 21))


def test_three_copies_of_the_service_go_on_through_kills_and_an_expired_session(prefix, tmp_path):
    build_program(ROOT / "examples/simple/service.cpp", tmp_path / "service", prefix)
    copies = {}

    def said(name, topic):
        lines = (tmp_path / name).read_text().split("\n")[:-1]
        return [line.split()[1:] for line in lines if line.startswith(topic)]

    def agreed(topic, names):
        last = {(said(name, topic) or [[None]])[-1][0] for name in names}
        return last.pop() if len(last) == 1 else None

    def working_leader(names, config):
        """Waits until these copies know each other, and one of them writes."""
        before = {name: len(said(name, "wrote")) for name in names}

        def leader():
            name = agreed("leader", names)
            writes = name in names and config in [text for _, _, text in said(name, "wrote")[before[name]:]]
            return writes and agreed("peers", names) == str(len(names)) and agreed("config", names) == config and name

        return eventually(leader)

    with Ensemble(tmp_path / "ensemble") as ensemble, contextlib.ExitStack() as stack:
        def zabctl(*words):
            return harness.run(binary(), "--server", ensemble.hosts(), *PATIENT, *words)

        for name in "abc":
            with (tmp_path / name).open("w") as output:
                copies[name] = stack.enter_context(
                    subprocess.Popen([tmp_path / "service", ensemble.hosts(), name], stdout=output))
            stack.callback(copies[name].kill)
        first = working_leader(copies, "daily")
        ensemble.kill(ensemble.await_leader())
        working_leader(copies, "daily")
        ensemble.kill_all()
        eventually(lambda: said(first, "grant")[-1:] in ([["uncertain"]], [["lost"]]))
        ensemble.launch(1, 2, 3)

        survivor = min(copies.keys() - {working_leader(copies, "daily")})
        for name in copies.keys() - {survivor}:     # the sessions of the leader and of a candidate expire
            copies[name].send_signal(signal.SIGSTOP)
        zabctl("create", "/reporter/config", "weekly")
        working_leader({survivor}, "weekly")
        for copy in copies.values():
            copy.send_signal(signal.SIGCONT)
        copies.pop(working_leader(copies, "weekly")).kill()
        last = working_leader(copies, "weekly")
        eventually(lambda: "waits" in zabctl("elect", "/reporter/leader"))
        for name in sorted(copies, key=lambda name: name == last):
            copies[name].terminate()
            assert copies[name].wait(SECONDS) == 0
        assert zabctl("find", "--ephemeral") == ""
    writes = sorted((int(version), int(token)) for name in "abc" for version, token, _ in said(name, "wrote"))
    tokens = [token for _, token in writes]
    assert tokens == sorted(tokens) and len(set(tokens)) >= 3


def test_beside_another_boost_with_cmake_and_gcc(prefix, server, tmp_path):
    check_program(built_by_cmake(tmp_path / "build", "g++", f"-DCMAKE_PREFIX_PATH={prefix}"), server)


def test_beside_another_boost_with_pkg_config_and_clang(prefix, server, tmp_path):
    build_program(PROJECT / "beside_asio.cpp", tmp_path / "program", prefix, "clang++-19", f"-isystem{other_boost()}")
    check_program(tmp_path / "program", server)


def test_with_tls_and_sasl(prefix, certificates, tmp_path):
    (tmp_path / "program.cpp").write_text(SECURED)
    build_program(tmp_path / "program.cpp", tmp_path / "program", prefix)
    users = written(tmp_path / "jaas", digest_section("Server", user_ann="secret"))
    with harness.zabd(tmp_path / "server", {**secure_settings(certificates), JAAS: users}) as server:
        schemes = harness.run(tmp_path / "program", f"localhost:{secure_port(server)}",
                              certificates.authority.certificate, certificates.app.pem)
    assert sorted(schemes.split()) == ["sasl", "x509"]


@pytest.fixture(scope="module")
def guest(prefix, certificates, tmp_path_factory):
    """A function that runs a scenario of guest.cpp, and gives its standard output and error."""
    folder = tmp_path_factory.mktemp("guest")
    build_program(PROJECT / "guest.cpp", folder / "guest", prefix)
    users = written(folder / "jaas", digest_section("Server", user_ann="secret"))
    settings = {**secure_settings(certificates), JAAS: users, "maxSessionTimeout": "60000"}
    with harness.zabd(folder / "server", settings) as server:
        secured = [f"localhost:{secure_port(server)}", certificates.authority.certificate, certificates.app.pem]

        def run(scenario, security="plain"):
            done = subprocess.run([folder / "guest", scenario, *([server.address] if security == "plain" else secured)],
                                  capture_output=True, text=True, timeout=120, check=False)
            assert done.returncode == 0, done.stderr
            return done.stdout, re.sub(r"/guest-\d+", "/guest", done.stderr)

        yield run


@pytest.mark.parametrize("security", ["plain", "tls and sasl"])
@pytest.mark.parametrize("scenario", [
    "blocks_signals_late", "forks", "starts_programs", "works_at_exit", "exits_in_watch", "exits_in_log"])
def test_the_library_is_a_guest_of_a_program_that(guest, scenario, security):
    assert guest(scenario, security) == ("", "")


def test_exceptions_of_callbacks_are_logged_unless_a_handler_takes_them(guest):
    known, unknown = "get /none: no such node\n", "not a std::exception\n"
    logged = "zabd: exception in the watch of /guest: "
    assert guest("throws_in_watch") == ("", logged + known + logged + unknown)
    assert guest("handles_exceptions") == ("no log\n" + known, logged + unknown)


@pytest.mark.parametrize("arguments", [[], ["afresh"]])
def test_a_server_that_comes_back_empty(prefix, server, tmp_path, arguments):
    (tmp_path / "program.cpp").write_text(REGISTERED)
    build_program(tmp_path / "program.cpp", tmp_path / "program", prefix)
    said = tmp_path / "said"
    with said.open("w") as output, subprocess.Popen([tmp_path / "program", server.address, *arguments],
                                                    stdin=subprocess.PIPE, stdout=output):
        eventually(lambda: "listed" in said.read_text())
        server.kill()
        shutil.rmtree(server.data_dir)
        server.start()
        eventually(lambda: re.search("at zxid 0x0, and refuses this client, which has seen 0x", said.read_text()))
        states = ["0", "1", "2", "0"] if arguments else ["0", "1"]
        eventually(lambda: re.findall(r"state (\d)", said.read_text()) == states)
        eventually(lambda: said.read_text().count("listed") == 1 + len(arguments))
        assert ("set accept_older_state" in said.read_text()) != bool(arguments)


def test_a_release_without_a_server_ends_in_time_and_goes_on(prefix, server, tmp_path):
    (tmp_path / "program.cpp").write_text(RELEASING)
    build_program(tmp_path / "program.cpp", tmp_path / "program", prefix)
    with subprocess.Popen([tmp_path / "program", server.address], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as program:
        assert program.stdout.readline() == "held\n"
        server.kill()
        print(file=program.stdin, flush=True)
        assert "not deleted yet" in program.stdout.readline()
        server.start()
        assert program.communicate("\n", timeout=120)[0] == "1\n"


@pytest.mark.parametrize("compiler", ["g++", "clang++-19"])
@pytest.mark.parametrize("standard, boost, why", [
    ("c++17", None, "needs C++20"), ("c++20", 107400, "another Boost"), ("c++23", 119100, "another Boost")])
def test_the_other_headers_refuse_with_one_message(compiler, standard, boost, why, prefix, tmp_path):
    if boost:
        (tmp_path / "boost").mkdir()
        (tmp_path / "boost/version.hpp").write_text(f"#define BOOST_VERSION {boost}\n")
    refused = subprocess.run(
        [compiler, "-fsyntax-only", f"-I{tmp_path}", *pkg_config(prefix, "--cflags"), f"-std={standard}", "-x", "c++",
         ROOT / "examples/projects/main.cpp"], capture_output=True, text=True, timeout=120, check=False)
    reason, stop = (line for line in refused.stderr.splitlines() if "error: " in line)
    assert why in reason and "<zabd/zabd.hpp>" in reason and "zabd stops here" in stop
