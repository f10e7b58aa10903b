"""The build and its scripts work without git, below an odd path, in a small container, without sudo, and at once."""

import fcntl
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest

import harness
import sources
from waiting import SECONDS, eventually

GIB = 1 << 30
SETUP = sources.ROOT / "scripts/setup"

needs_dpkg = pytest.mark.skipif(not shutil.which("dpkg"), reason="needs Debian's dpkg")


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"{text}\n")


def with_programs(folder, scripts):
    """An environment in which these lines of sh stand in for programs."""
    for name, text in scripts.items():
        write(folder, {name: f"#!/bin/sh\n{text}"})
        (folder / name).chmod(0o755)
    return {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}


@pytest.fixture
def unpacked(tmp_path):
    root = tmp_path / "c++ (old)/zabd"
    for name in sources.names():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(sources.ROOT / name, root / name)
    return root


def test_the_sources_are_found_without_git_and_without_generated_files(unpacked):
    generated = ("build/release/a.cpp", "out/CMakeCache.txt", "out/a.cpp", "venv/pyvenv.cfg", ".mypy_cache/a.py",
                 "tests/page/node_modules/a.js", "tests/e2e/__pycache__/a.pyc", "zabd-data/zabd/format")
    write(unpacked, dict.fromkeys((*generated, "core/new file.cpp"), ""))
    found = set(sources.names(unpacked))
    assert found >= {".ci/run", "scripts/build", "core/new file.cpp"} and found.isdisjoint(generated)


@pytest.mark.parametrize("capacity, jobs, whole_folders", [("64 2048", 1, False), ("4 65536", 4, True)])
def test_the_build_is_planned_below_an_odd_path_and_within_the_memory(unpacked, capacity, jobs, whole_folders):
    with_programs(unpacked / "scripts", {"capacity": f"echo {capacity}"})
    build = unpacked / "build"
    harness.run("cmake", "-G", "Ninja", "-S", unpacked, "-B", build)
    plan = (build / "CMakeFiles/rules.ninja").read_text()
    assert re.findall(r"^pool .*\n +depth = (\d+)", plan, re.MULTILINE) == [str(jobs)]
    files = [pathlib.Path(job["file"]) for job in json.loads((build / "compile_commands.json").read_text())]
    groups = [file.read_text() for file in files if file.match("zabd_admin_[0-9].cxx")]
    assert (len(groups) == 1) == whole_folders
    server = "".join(file.read_text() for file in files if file.match("zabd_server_[0-9].cxx"))
    assert "server/clients/" in server and "server/convert/" not in server


def compile_commands(build):
    return {job["file"]: job["command"] for job in json.loads((build / "compile_commands.json").read_text())}


def test_the_tests_reuse_the_objects_of_the_first_command(unpacked):
    build = unpacked / "build/release"
    with_programs(unpacked / "scripts", {"setup": "", "with-jemalloc": ""})       # configures, but compiles nothing
    harness.run(unpacked / "scripts/build", "zabd/zabd")
    first = compile_commands(build)
    harness.run("cmake", "-S", unpacked, "--preset", "release")
    assert first.items() < compile_commands(build).items()


def test_a_plain_build_optimizes_all_code_and_shares_the_core_with_the_quick_one(unpacked):
    build = unpacked / "build"
    harness.run("cmake", "-G", "Ninja", "-S", unpacked, "-B", build)
    plain = compile_commands(build)
    assert set(re.findall(r" -O\w+", " ".join(plain.values()))) == {" -O2"}
    harness.run("cmake", build, "-DZABD_QUICK_BUILD=ON")
    shared = {pathlib.Path(file).name for file, _ in plain.items() & compile_commands(build).items()}
    assert shared >= {f"zabd_{name}_1.cxx" for name in ("core", "net", "server", "storage", "wire", "zab", "znode")}


@pytest.mark.skipif(not shutil.which("ccache"), reason="needs ccache")
def test_another_clone_compiles_nothing_again(unpacked, tmp_path):
    """Of a library, of cold code and of a test. The last two have precompiled headers."""
    objects = [f"{folder}/CMakeFiles/zabd_{name}.dir/zabd_{name}_1.cxx.o"
               for folder, name in (("base", "base"), ("net/dns", "dns"), ("tests/unit", "unit_layering"))]
    for number, clone in enumerate([unpacked, shutil.copytree(unpacked, tmp_path / "other")]):
        log = tmp_path / f"results{number}"
        harness.run("cmake", "-S", clone, "--preset", "release")
        harness.run("ninja", "-C", clone / "build/release", *objects, env={**os.environ, "CCACHE_STATSLOG": str(log)})
    results = log.read_text().split()
    assert results.count("direct_cache_hit") == results.count("#") >= len(objects), results


@pytest.mark.full
@pytest.mark.parametrize("compiler, mib, stops", [("g++", 8192, True), ("g++", 4096, False),
                                                  ("clang++-19", 8192, False)])
def test_a_warning_stops_only_the_build_that_checks_every_change(unpacked, compiler, mib, stops):
    with_programs(unpacked / "scripts", {"capacity": f"echo 2 {mib}"})
    harness.run("cmake", "-S", unpacked, "--preset", "release", f"-DCMAKE_CXX_COMPILER={compiler}")
    assert {"-Werror" in line.split() for line in compile_commands(unpacked / "build/release").values()} == {stops}


@pytest.mark.parametrize("second", [["zabctl/zabctl"], ["--preset", "release"]], ids=["program", "tests"])
def test_two_builds_wait_for_each_other(unpacked, tmp_path, second):
    with_programs(unpacked / "scripts", {"setup": ""})
    calls = tmp_path / "calls"
    calls.touch()
    environment = with_programs(tmp_path / "bin", {"cmake": f'echo "$*" >>"{calls}"; [ "$1" != --build ] || cat'})
    script = unpacked / "scripts/build"
    with subprocess.Popen([script, "zabd/zabd"], env=environment, stdin=subprocess.PIPE) as building:
        eventually(lambda: "--build" in calls.read_text())
        before = calls.read_text()
        waiting = subprocess.Popen([script, *second], env=environment, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE)
        assert b"waiting for another build" in waiting.stderr.readline()
        assert calls.read_text() == before
    waiting.communicate(timeout=SECONDS)
    assert (building.returncode, waiting.returncode, calls.read_text().count("--build")) == (0, 0, 2)


@pytest.mark.parametrize("cgroups, limits, expected", [
    ("0::/", {"memory.max": "max", "cpu.max": "max 100000"}, "16 65536"),
    ("0::/", {"memory.max": 2 * GIB, "cpu.max": "150000 100000"}, "2 2048"),
    ("0::/a/b", {"a/memory.high": 3 * GIB, "a/b/memory.max": 4 * GIB, "c/memory.max": GIB}, "16 3072"),
    ("4:memory:/a\n1:cpu:/", {"memory/a/memory.limit_in_bytes": 2**63 - 4096, "cpu/cpu.cfs_quota_us": -1}, "16 65536"),
    ("4:memory:/docker/1\n1:cpu,cpuacct:/docker/1", {
        "memory/memory.limit_in_bytes": 2 * GIB,
        "cpu,cpuacct/cpu.cfs_quota_us": 300000, "cpu,cpuacct/cpu.cfs_period_us": 100000}, "3 2048"),
], ids=["v2-unlimited", "v2-container", "v2-ancestor", "v1-unlimited", "v1-container"])
def test_the_capacity_is_the_lowest_limit(tmp_path, cgroups, limits, expected):
    write(tmp_path / "proc", {"meminfo": f"MemTotal: {64 << 20} kB", "self/cgroup": cgroups})
    write(tmp_path / "sys/fs/cgroup", limits)
    environment = with_programs(tmp_path / "bin", {"nproc": "echo 16"})
    assert harness.run(sources.ROOT / "scripts/capacity", tmp_path, env=environment).strip() == expected


def system_without(missing):
    """Programs for with_programs(): all other packages are installed, and apt offers this one."""
    installed = set(re.findall(r"[a-z][a-z0-9.+-]+", SETUP.read_text())) - {missing}
    return {"id": "echo 1000", "sudo": 'exec "$@"',
            "dpkg-query": f"printf 'installed %s 99999999\\n' {' '.join(installed)}",
            "apt-cache": f"printf '{missing}:\\n  Candidate: 99\\n'"}


@needs_dpkg
@pytest.mark.parametrize("missing, sudo, broken, code, said", [
    ("ccache", "exit 1", "none", 0, "packages are installed"),
    ("liblmdb-dev", "exit 1", "none", 0, "These are missing:\n    LMDB"),
    ("liblmdb-dev", 'exec "$@"', "ccache", 0, "continuing without the optional packages"),
    ("liblmdb-dev", 'exec "$@"', "liblmdb-dev", 1, "setup: failed: apt-get install"),
], ids=["optional-missing", "sudo-refuses", "optional-fails", "required-fails"])
def test_the_setup_fails_only_if_a_required_package_fails_to_install(tmp_path, missing, sudo, broken, code, said):
    environment = with_programs(tmp_path, {
        **system_without(missing), "sudo": sudo, "apt-get": f'case "$*" in *{broken}*) exit 100; esac'})
    done = subprocess.run([SETUP, "test"], env=environment, capture_output=True, text=True)
    assert done.returncode == code and said in done.stdout + done.stderr, done


@needs_dpkg
@pytest.mark.parametrize("lock", ["var/lib/apt/lists/lock", "var/lib/dpkg/lock-frontend"])
def test_the_setup_waits_for_another_apt(tmp_path, lock):
    """With the real apt, in a system of its own that has no sources. Its `check` takes the same lock as `install`."""
    root = tmp_path / "system"
    write(root, {lock: "", "var/lib/dpkg/none": "", "var/lib/apt/lists/partial/none": "", "var/cache/apt/none": "",
                 "apt.conf": f'Dir "{root}";'})
    apt = f'[ "$1" = update ] || set check; APT_CONFIG="{root}/apt.conf" exec {shutil.which("apt-get")} "$1"'
    environment = with_programs(tmp_path / "bin", {**system_without("liblmdb-dev"), "apt-get": apt})
    with open(root / lock, "w") as held:
        fcntl.lockf(held, fcntl.LOCK_EX)
        setup = subprocess.Popen([SETUP, "build"], env=environment, stdout=subprocess.PIPE, text=True)
        assert any("setup: waiting" in line and f"process {os.getpid()}" in line for line in setup.stdout)
    assert "setup: done" in setup.communicate(timeout=SECONDS)[0] and setup.returncode == 0


@needs_dpkg
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_image_installs_its_tool_before_it_builds_and_reports_a_failure(unpacked, tmp_path):
    with_programs(unpacked / "scripts", {"package": "echo building; exit 7"})
    environment = with_programs(tmp_path / "bin", {**system_without("mmdebstrap"), "apt-get": "", "mmdebstrap": ""})
    done = subprocess.run([unpacked / "scripts/image"], env=environment, capture_output=True, text=True)
    assert re.search("installing mmdebstrap\n.*building", done.stdout, re.DOTALL), done
    assert (done.returncode, done.stderr) == (1, f"image: {unpacked}/scripts/package failed with exit code 7\n")
