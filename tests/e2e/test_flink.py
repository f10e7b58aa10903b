"""A Flink job runs on while zabd loses its leader and restarts every member, and then survives its job manager."""

import contextlib
import json
import pathlib

import applications
import harness
from applications import JAVA_HOME, PREFIX, SESSION_MS, SMALL_JVM, WAIT_SECONDS, Process, children
from ensemble import Ensemble

pytestmark = applications.installed

JOB = "1" * 32
CHECKPOINTS = f"/jobs/{JOB}/checkpoints"        # in the REST API, and below ROOT
ROOT = "/flink/default"
SETTINGS = {
    "high-availability.type": "zookeeper",
    "high-availability.zookeeper.client.session-timeout": f"{SESSION_MS} ms",
    # By default, a job manager gives up its leadership with every lost connection, and the job restarts.
    "high-availability.zookeeper.client.tolerate-suspended-connections": True,
    "execution.checkpointing.interval": "500 ms",
    "execution.checkpointing.num-retained": 10000,
    "web.refresh-interval": "100 ms",       # how long the REST API caches its answers
    **dict.fromkeys(("jobmanager.rpc.address", "jobmanager.bind-host", "rest.address", "rest.bind-address",
                     "taskmanager.host", "taskmanager.bind-host"), harness.HOST),
    # Flink's start scripts would compute these, but the package has only the jars.
    "taskmanager.cpu.cores": 1,
    **{f"taskmanager.memory.{part}": "64m" for part in (
        "framework.heap.size", "framework.off-heap.size", "task.heap.size", "task.off-heap.size", "managed.size",
        "network.min", "network.max", "jvm-metaspace.size", "jvm-overhead.min", "jvm-overhead.max")},
}


class Flink:
    """Starts the processes of a cluster in application mode, whose job is FlinkJob.java."""

    def __init__(self, directory, ensemble):
        self._directory = directory
        self._settings = {**SETTINGS, "high-availability.zookeeper.quorum": ensemble.hosts(),
                          "high-availability.storageDir": (directory / "metadata").as_uri(),
                          "execution.checkpointing.dir": (directory / "checkpoints").as_uri()}
        jars = next(PREFIX.glob("lib/python*/site-packages/pyflink/lib"))
        self._class_path = f"{jars}/*:{directory / 'classes'}"
        harness.run(JAVA_HOME / "bin/javac", "-proc:none", "-cp", self._class_path, "-d", directory / "classes",
                    pathlib.Path(__file__).with_name("FlinkJob.java"))

    def job_manager(self, name):
        return self._start(name, "container.entrypoint.StandaloneApplicationClusterEntryPoint",
                           "--job-classname", "FlinkJob", "--job-id", JOB)

    def task_manager(self, name):
        return self._start(name, "runtime.taskexecutor.TaskManagerRunner")

    def _start(self, name, main, *arguments):
        directory, port = self._directory / name, harness.free_port()
        directory.mkdir()
        (directory / "config.yaml").write_text(json.dumps({**self._settings, "rest.port": port}))
        return Process(directory, [
            JAVA_HOME / "bin/java", *SMALL_JVM, f"-Djava.io.tmpdir={directory}", "-Dlog4j2.level=INFO",
            "--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "-cp", self._class_path, f"org.apache.flink.{main}", "--configDir", directory, *arguments], port)


def await_checkpoints(manager):
    """Waits until the job has completed three more checkpoints. Returns their statistics."""
    before = manager.await_answer(CHECKPOINTS, lambda found: found)["counts"]["completed"]
    return manager.await_answer(CHECKPOINTS, lambda found: found["counts"]["completed"] >= before + 3 and found)


def test_a_job_runs_on_and_is_restored_from_the_checkpoint_in_zabd(tmp_path, server_kind):
    with contextlib.ExitStack() as stack:
        ensemble = stack.enter_context(Ensemble(tmp_path, server_kind))
        flink = Flink(tmp_path, ensemble)
        first = stack.enter_context(flink.job_manager("first"))
        stack.enter_context(flink.task_manager("worker"))
        await_checkpoints(first)
        standby = stack.enter_context(flink.job_manager("standby"))
        ensemble.eventually(lambda: len(children(ensemble, f"{ROOT}/leader/latch")) == 2, "no standby", WAIT_SECONDS)

        applications.kill_leader_and_restart_all(ensemble, lambda: await_checkpoints(first))
        before = await_checkpoints(first)
        assert before["counts"]["restored"] == 0, "the job has restarted"

        first.kill()
        after = await_checkpoints(standby)
        restored = after["latest"]["restored"]["id"]
        assert before["latest"]["completed"]["id"] <= restored < after["latest"]["completed"]["id"]
        recorded = {int(name) for name in children(ensemble, ROOT + CHECKPOINTS)}
        assert recorded >= {restored, after["latest"]["completed"]["id"]}
