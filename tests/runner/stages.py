"""The stages of scripts/test, and the folders that each one tests. The CMakeLists.txt in tests/ assign the labels."""

import dataclasses
import pathlib

from steps import Check, Part, Prepare, Tests

# For --since. All rows apply that have a beginning of the changed path, and a path without a row runs all of --full.
FOLDERS = {
    "base/ wire/": "usual features sweeps instructions zookeeper previous-release library asan",
    "znode/ session/ zab/ core/": "usual features sweeps instructions zookeeper previous-release asan",
    "storage/ config/ server/ admin/ programs/zabd/ programs/setup/":
        "usual features sweeps zookeeper previous-release manual asan",
    "config/ server/hot_restart/ programs/zabd/ server/system/": "install image kubernetes",
    "net/": "usual features zookeeper previous-release library asan",
    "admin/ tests/page/": "samples browser",
    "client/ recipes/": "usual features zookeeper library manual asan",
    "ops/ programs/zabctl/": "usual features zookeeper previous-release manual browser asan",
    "examples/ tests/programs/": "features library manual",
    "deploy/debian/ tests/install/ scripts/package scripts/build-profiled": "install image",
    "deploy/tarball/ scripts/tarball base/system/bundled_modules net/sasl/ net/tls/": "install",
    "deploy/container/ scripts/image": "image kubernetes",
    "deploy/kubernetes/ docs/monitoring/": "kubernetes",
    "docs/ README.md CHANGELOG.md CONTRIBUTING.md tests/hazards.md": "usual manual",
    "scripts/migrate tests/clickhouse/": "zookeeper",
    "tests/unit/": "usual sweeps asan",
    "tests/sim/": "usual sweeps",
    "tests/client/ tests/recipes/ tests/vectors/": "usual features zookeeper asan",
    "tests/fuzz/": "asan",
    "tests/bench/ scripts/bench": "usual instructions zookeeper",
    "tests/releases/": "usual previous-release library",
    "tests/runner/ scripts/test .ci/": "usual",
    ".clang- scripts/format scripts/lint scripts/tidy": "lint",
}


@dataclasses.dataclass(frozen=True)
class Stage:
    name: str
    summary: str
    setup: str      # the job of scripts/setup
    parts: tuple[Part, ...]


def stage(name: str, summary: str, setup: str, *parts: Part) -> Stage:
    return Stage(name, summary, setup, parts)


def divided(count: int, tests: Tests) -> list[Part]:
    return [[dataclasses.replace(tests, part=(number, count))] for number in range(1, count + 1)]


def build_of_release(command: str) -> Prepare:
    """Without a release's commit (exit code 3), the tests that need it are skipped."""
    return Prepare(f"{command} || (($? == 3))")


PREVIOUS = max((path.name for path in pathlib.Path(__file__).parents[1].glob("releases/[0-9]*")),
               key=lambda name: [int(number) for number in name.split(".")])
REFUSED = "0.5.0"       # the last release that members refuse
PREVIOUS_SERVER, REFUSED_SERVER = (build_of_release(f"CXX=clang++-19 tests/releases/build {one}")
                                   for one in (PREVIOUS, REFUSED))
PREVIOUS_PACKAGE = [build_of_release(f"tests/releases/build --package {PREVIOUS}")]
NOTHING = "build.ninja"     # as a target: only configures
IO_THREADS = {"ZABD_TEST_IO_THREADS": "4"}

USUAL = stage("usual", "unit tests, the simulator, clients, recipes, HTTP, failover, the data of all releases", "test",
              [Tests("unit", "unit-tests", per_processor=2), Tests("sim e2e", "sim-tests e2e-tests", per_processor=4)])

CI = [
    stage("lint", "clang-format, shellcheck, flake8, mypy, eslint and clang-tidy", "ci",
          [Check("scripts/format --check"), Check("scripts/lint"), Check("scripts/tidy --quick")]),
    stage("instructions", "the core's budgets of instructions", "ci",
          [Tests("instructions", "zabd-bench-instructions")]),
    stage("samples", "a few tests beside ZooKeeper, and in a browser", "ci", [Tests("samples")]),
]

FULL = [
    stage("features", "the other end-to-end tests of zabd alone", "test", [Tests("features", per_processor=4)]),
    stage("sweeps", "more seeds, crash points and corrupt files in the simulator and the unit tests", "test",
          [Tests("sim-full unit-full", "sim-tests zabd_unit_storage zabd_unit_zab zabd_unit_disk_errors")]),
    stage("zookeeper", "beside ZooKeeper 3.8 and 3.9, their clients, ClickHouse, S3, nginx and Prometheus", "full",
          [Tests("zookeeper", "e2e-tests tests/bench/all", per_processor=3)]),
    stage("previous-release", f"upgrades, hot restarts and mixed ensembles with {PREVIOUS}", "full",
          [PREVIOUS_SERVER, REFUSED_SERVER, Tests("previous-release", per_processor=2)]),
    stage("library", "the build, and users' programs with the installed libraries; their reference", "full",
          [Tests("library"), Check("scripts/reference")]),
    stage("manual", "the manual's commands and procedures", "full", [Tests("manual")]),
    stage("browser", "the admin UI", "full", [Tests("browser")]),
    stage("install", "the Debian packages and the .tar.gz under systemd", "full", [Tests("install", NOTHING)]),
    stage("image", "the container image", "full", [Tests("image", NOTHING)]),
    stage("kubernetes", "the Helm chart and its pods", "full", [Tests("kubernetes", per_processor=2)]),
    stage("asan", "clang's address and undefined behaviour sanitizers, and short fuzzing", "full",
          [Tests("unit e2e", "all", "asan", per_processor=2), Tests("fuzz", "all", "asan")]),
]

LONG = [
    stage("tidy", "all checks of clang-tidy, on each file by itself", "ci",
          *([Check(f"scripts/tidy --part {number}/6")] for number in range(1, 7))),
    stage("fuzz", "5 minutes for each fuzz target; scripts/fuzz SECONDS sets another time", "full",
          [Prepare("scripts/build --preset fuzz")], *divided(3, Tests("fuzz", "all", "fuzz"))),
    stage("tsan", "the thread sanitizer, with four I/O threads", "test",
          [Tests("unit", "unit-tests", "tsan")], [Tests("e2e", preset="tsan", environment=IO_THREADS)]),
    stage("asan-gcc", "g++'s address and undefined behaviour sanitizers", "test",
          [Tests("e2e", preset="asan-gcc")], [Tests("unit unit-full", "unit-tests", "asan-gcc")],
          [Tests("sim", "sim-tests", "asan-gcc")], [Check("tests/sim/same_histories asan-gcc")]),
    stage("clang", "the unit tests optimized by clang, with many more random histories", "full",
          [Tests("unit unit-full", "unit-tests", "clang")], [Tests("unit-long", "zabd_unit_zab", "clang")]),
    stage("optimized", "the end-to-end tests of zabd alone with all code fully optimized, as in the packages", "test",
          [Prepare("scripts/build --preset optimized e2e-tests")],
          [Tests("e2e features", preset="optimized", per_processor=4)]),
    stage("small", "the build in the smaller units of a machine with little memory", "test",
          [Check("scripts/build --preset small e2e-tests")], [Check("scripts/build --preset small")]),
    stage("sim", "thousands of fixed seeds, new seeds for 20 minutes, and the planted bugs of ensembles", "full",
          *divided(6, Tests("sim-long", "sim-tests")), [Check("tests/sim/same_histories asan")]),
    stage("e2e", "hundreds of rounds of faults; all corruptions, interruptions and procedures; clusters", "all",
          [PREVIOUS_SERVER], *divided(23, Tests("e2e-long"))),
    stage("io-threads", "the end-to-end tests of zabd alone with four I/O threads", "test",
          [Tests("e2e features", per_processor=4, environment=IO_THREADS)]),
    stage("busy", "usual and features beside busy loops, with stalls of 2 s", "test",
          [Prepare("scripts/build --preset release")],
          *([Check(f"tests/busy --stall 2 scripts/test {name}")] for name in ("usual", "features"))),
    stage("timings", "the upper bounds on time that the tests record; needs an idle machine", "all",
          [Check("scripts/bench timings")]),
    stage("zookeeper-3.9", "all mixed ensembles and conversions beside ZooKeeper 3.9", "full",
          *divided(2, Tests("zookeeper-3.9-long", per_processor=2))),
    stage("applications", "SolrCloud and Apache Flink, while zabd loses its leader and restarts", "all",
          [Tests("applications-long")]),
    stage("packages", "upgrades under systemd, the Dockerfile, and the packages for ARM", "all",
          PREVIOUS_PACKAGE, *divided(3, Tests("packages-long", NOTHING))),
    stage("profiled", "the packages as they are shipped: built twice with the same result, and tested", "full",
          *([Prepare(f"rm -rf build/packages-{name} && scripts/package --output build/packages-{name}")]
            for name in ("first", "second")),
          [Check("cmp build/packages-{first,second}/zabd_*.deb"),
           Check("cmp build/packages-{first,second}/zabd-*.tar.gz"),
           Tests("install image", NOTHING, environment={"ZABD_DEBS": "build/packages-first"})]),
    stage("production", "docs/production.md on machines with systemd, and the manual's procedures there", "all",
          PREVIOUS_PACKAGE, [Prepare("scripts/package --quick --output build/packages-quick")],
          [Tests("production-long", NOTHING)]),
    stage("debian-12", "README's first commands in a minimal system, with the last commit", "full",
          [Check("tests/fresh_machine bookworm")]),
    stage("debian-13", "the same, and then scripts/test and scripts/package", "full",
          *([Check(f"tests/fresh_machine trixie {job}")] for job in ("usual", "features", "package"))),
]

STAGES = {one.name: one for one in (USUAL, *CI, *FULL, *LONG)}
