"""scripts/test: which stages it chooses, that no test is left without one, and what it reports."""

import os
import shutil
import subprocess
import sys

import pytest

import harness
import sources
from test_source_archive import needs_dpkg, with_programs, write

sys.path.insert(0, str(sources.ROOT / "tests/runner"))

import stages  # noqa: E402
import steps  # noqa: E402
import touched  # noqa: E402
from tally import Tally  # noqa: E402


@pytest.fixture
def project(tmp_path):
    """The runner, with scripts that do nothing."""
    shutil.copytree(sources.ROOT / "tests/runner", tmp_path / "tests/runner")
    with_programs(tmp_path / "tests/releases", {"build": ""})
    (tmp_path / "tests/releases/0.6.0").mkdir()
    with_programs(tmp_path / "scripts", {"capacity": "echo 2 4096"}
                  | dict.fromkeys(("setup", "build", "format", "lint", "tidy"), ""))
    shutil.copy(sources.ROOT / "scripts/test", tmp_path / "scripts")
    return tmp_path


def register(project, *entries):
    write(project, {"build/release/CTestTestfile.cmake": "\n".join(
        f"add_test({name} {command})\nset_tests_properties({name} PROPERTIES LABELS {label})"
        for name, label, command in entries)})


def run(project, *words):
    done = subprocess.run([project / "scripts/test", *words], capture_output=True, text=True)
    return done.returncode, done.stdout.splitlines()


def test_each_label_has_a_stage():
    listed = harness.run("ctest", "--print-labels", cwd=os.environ["ZABD_BUILD_DIRECTORY"]).partition("All Labels:")[2]
    used = {label for stage in stages.STAGES.values() for part in stage.parts for step in part
            if isinstance(step, steps.Tests) for label in step.labels.split()}
    assert {*listed.split(), "fuzz"} == used


def test_the_table_of_folders_names_what_exists():
    names = sources.names()
    assert [start for start in " ".join(stages.FOLDERS).split() if not any(n.startswith(start) for n in names)] == []
    assert set(" ".join(stages.FOLDERS.values()).split()) == {stage.name for stage in touched.SHORT}


def test_a_failure_hides_no_other_result(project):
    write(project, {"test_some.py": "import pytest\ndef test_a(): print('x' * 9999)\ndef test_b(): pytest.skip()\n"
                                    "def test_c(): pass"})
    register(project, ("broken", "unit", "false"), ("missing", "unit", "no-such-program"), ("plain", "sim", "true"),
             ("some", "e2e", f"{sys.executable} -m pytest -qs --color=yes {project}/test_some.py"))
    with_programs(project / "scripts", {"format": "exit 1"})
    code, lines = run(project, "usual", "lint")
    assert (code, lines[-1]) == (1, "5 passed, 3 failed, 1 skipped")
    assert {line.split()[1] for line in lines if line.startswith("    FAILED")} == {"broken", "missing",
                                                                                    "scripts/format"}


def test_a_stage_without_tests_or_with_a_failed_build_fails(project):
    register(project, ("stale", "unit", "true"))
    with_programs(project / "scripts", {"build": '[ "$3" != unit-tests ]'})
    code, lines = run(project)
    assert (code, lines[-1]) == (1, "0 passed, 2 failed, 0 skipped")
    with_programs(project / "scripts", {"setup": '[ "$1" != test ]'})
    assert run(project, "usual", "lint")[1][-1] == "3 passed, 1 failed, 0 skipped"


def test_the_parts_of_a_stage_run_each_test_once(project):
    register(project, *((f"t{n}", "other" if n % 2 else "packages-long", f"mkdir ran{n}") for n in range(14)))
    code, lines = run(project, "--long", "packages")
    assert (code, lines[-1]) == (0, "7 passed, 0 failed, 0 skipped")
    assert run(project, "--list", "packages:2") == (0, ["packages:2"])
    assert run(project, "packages:5")[0] == run(project, "package")[0] == run(project, "e2e")[0] == 2


@pytest.mark.parametrize("succeeded, output, counts", [
    (True, "All tests passed (90 assertions in 12 test cases)", (12, 0, 0)),
    (False, "All tests passed (1 assertion in 1 test case)\nLeakSanitizer", (1, 1, 0)),
    (False, "test cases:  12 |  10 passed | 2 failed\nassertions: 900 | 897 passed | 3 failed", (10, 2, 0)),
    (False, "test cases: 1 | 1 failed\n2 failed, 3 passed, 9 deselected, 1 error in 61.20s (0:01:01)", (3, 3, 0))])
def test_cases_are_counted(succeeded, output, counts):
    tally = Tally()
    tally.add("program", succeeded, output)
    assert (tally.passed, tally.failed, tally.skipped) == counts


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_a_change_runs_the_stages_that_it_touches(project):
    def git(*words):
        harness.run("git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words, cwd=project)

    def touches(*paths):
        write(project, dict.fromkeys(paths, "new"))
        code, names = run(project, "--list", "--since", "HEAD")
        git("add", ".")
        git("commit", "--allow-empty", "-m", "change")
        return code or " ".join(names)

    register(project, *((f"{name}-{label}", label, f"true {project}/tests/e2e/test_{name}.py")
                        for name, label in (("a", "features"), ("a", "e2e-long"), ("b", "applications-long"))))
    git("init")
    assert touches() == 2, "there is no such commit"
    assert touches() == ""
    assert touches("docs/größe.md") == "usual manual"
    assert touches("deploy/kubernetes/a.yaml") == "lint kubernetes"
    git("mv", "deploy/kubernetes/a.yaml", "docs")
    assert touches() == "usual lint manual kubernetes"
    assert touches("tests/e2e/test_a.py") == "lint features"
    assert touches("tests/e2e/test_b.py") == "lint applications"
    write(project, {"tests/e2e/test_a.py": "\nimport helper", "tests/e2e/helper.py": "read('backup.md')"})
    assert touches() == "lint features"
    assert touches("docs/backup.md") == "usual features manual"
    assert touches("unknown/a.cpp").split() == run(project, "--list", "--ci", "--full")[1]


@needs_dpkg
def test_the_usual_tests_install_no_linter():
    packages = harness.run(sources.ROOT / "scripts/setup", "--list", stages.USUAL.setup).split()
    assert "python3-pytest" in packages
    assert [name for name in packages if name.startswith(("clang", "flake8", "mypy", "npm", "shellcheck"))] == []
