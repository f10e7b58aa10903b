#!/usr/bin/python3
"""Write stalls, write amplification and restarts with a large tree, beside the previous release.

One server gets as many sets of random znodes as it takes. Write amplification is the bytes that the process writes to
disk for each byte of data, between the ends of the first and the last checkpoint batch. The server is killed when the
sets end, so the log that it replays depends on how far its batch was. The default size needs 12 GB of disk.
"""

import argparse
import concurrent.futures
import dataclasses
import pathlib
import re
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import contestants  # noqa: E402
import earlier  # noqa: E402
import harness  # noqa: E402
import releases  # noqa: E402

RELEASE = releases.PREVIOUS
DATA_BYTES = 100
WAIT_MS_MAX = 200
AMPLIFICATION_MAX = 12
PATIENCE_SECONDS = contestants.STOP_SECONDS_MAX


@dataclasses.dataclass
class Figures:
    sets_per_second: float = 0
    longest_wait_ms: float = 0
    write_amplification: float = 0
    amplification_in_write_calls: float = 0     # may be lower, because the kernel counts whole folios
    anonymous_memory_mib: float = 0
    start_after_kill_seconds: float = 0
    replayed_records: float = 0
    start_after_stop_seconds: float = 0


def number_after(label: str, text: str) -> int:
    return int(re.findall(rf"\b{label}\s*(\w+)", text)[-1], 0)


def seconds_to_start(server: harness.Server) -> float:
    began = time.monotonic()
    server.start(PATIENCE_SECONDS)
    return time.monotonic() - began


def set_at_random(programs: contestants.Programs, server: harness.Server, arguments: argparse.Namespace) -> Figures:
    process, head = pathlib.Path(f"/proc/{server.pid}"), server.data_dir / "zabd/checkpoint/head"
    published, memory_kib = head.read_bytes(), 0
    counters, zxids = [], []     # at the end of each batch
    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(programs.generate, server, "set", nodes=arguments.nodes, data=DATA_BYTES, prepared=True,
                           sessions=16, in_flight=60, seconds=arguments.seconds, warm_up=1)
        while concurrent.futures.wait([load], timeout=0.05).not_done:
            memory_kib = max(memory_kib, number_after("RssAnon:", (process / "status").read_text()))
            if published != (published := head.read_bytes()):
                counters.append((process / "io").read_text())
                zxids.append(number_after("Zxid:", server.word("srvr")))
    run = load.result()
    if not run["ok"]:
        sys.exit(f"sets failed: {run['errors']}")
    if len(zxids) < 2:
        sys.exit("fewer than two batches have ended: raise --seconds")
    by_kernel, in_calls = ((number_after(label, counters[-1]) - number_after(label, counters[0]))
                           / (zxids[-1] - zxids[0]) / DATA_BYTES for label in ("write_bytes:", "wchar:"))
    return Figures(sets_per_second=run["per_second"], longest_wait_ms=run["max_us"] / 1000,
                   write_amplification=by_kernel, amplification_in_write_calls=in_calls,
                   anonymous_memory_mib=memory_kib / 1024)


def measure(program: pathlib.Path, arguments: argparse.Namespace) -> Figures:
    programs = contestants.Programs(arguments.build)
    programs.zabd = program.resolve()
    with (tempfile.TemporaryDirectory(prefix="zabd-bench-checkpoint-") as directory,
          programs.start("zabd", directory, **{"zabd.memoryMaxMiB": arguments.memory_mib}) as server):
        programs.generate(server, "load", nodes=arguments.nodes, data=DATA_BYTES, sessions=16, in_flight=60)
        server.stop(PATIENCE_SECONDS)
        server.start(PATIENCE_SECONDS)
        figures = set_at_random(programs, server, arguments)
        server.kill()
        figures.start_after_kill_seconds = seconds_to_start(server)
        figures.replayed_records = number_after("log_records=", server.log_text())
        server.stop(PATIENCE_SECONDS)
        figures.start_after_stop_seconds = seconds_to_start(server)
        server.kill()
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=10_000_000)
    parser.add_argument("--memory-mib", type=int, default=8192, help="the server's limit")
    parser.add_argument("--seconds", type=float, default=120, help="of sets")
    parser.add_argument("--baseline", type=pathlib.Path, help=f"a zabd to run instead of {RELEASE}")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    arguments = parser.parse_args()

    baseline = arguments.baseline or releases.program_of(RELEASE, "--optimized")
    ours, theirs = measure(arguments.build / "zabd/zabd", arguments), measure(baseline, arguments)
    goals = {"longest_wait_ms": WAIT_MS_MAX, "write_amplification": AMPLIFICATION_MAX,
             "start_after_kill_seconds": (1 + earlier.NOISE) * theirs.start_after_kill_seconds,
             "start_after_stop_seconds": (1 + earlier.NOISE) * theirs.start_after_stop_seconds}
    print(f"{arguments.nodes:,} znodes of {DATA_BYTES} bytes, {arguments.memory_mib} MiB of memory\n")
    print(f"| | zabd | {arguments.baseline or RELEASE} | goal |\n| --- | ---: | ---: | --- |")
    for name, value in dataclasses.asdict(ours).items():
        verdict = f"{goals[name]:,.1f}: {'met' if value <= goals[name] else 'MISSED'}" if name in goals else ""
        print(f"| {name.replace('_', ' ')} | {value:,.1f} | {getattr(theirs, name):,.1f} | {verdict} |")


if __name__ == "__main__":
    main()
