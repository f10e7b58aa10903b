"""Writes a week's archive of three members at the default intervals, in the format of docs/internals/storage.md."""

import functools
import pathlib
import struct
import time
from collections.abc import Iterator

from wire import Op

HEADER = struct.Struct(">Bi3q3q")       # kind, member, and the points `from` and `to`
BASE, LOG = 1, 2
LOGS_PER_BASE, LOGS_PER_WEEK = 2160, 7 * 8640       # of one member
CRC32C = [functools.reduce(lambda crc, _: crc >> 1 ^ 0x82f63b78 * (crc & 1), range(8), byte) for byte in range(256)]


def frames_of(file: bytes) -> Iterator[bytes]:
    at = 12
    while at < len(file):
        end = at + 8 + int.from_bytes(file[at:at + 4], "big")
        yield file[at + 8:end]
        at = end


def file_of(frames: list[bytes]) -> bytes:
    file, crc = b"zabdback\0\0\0\1", 0xffffffff
    for frame in frames:
        for byte in frame:
            crc = CRC32C[(crc ^ byte) & 0xff] ^ crc >> 8
        file += struct.pack(">II", len(frame), crc ^ 0xffffffff) + frame
    return file


def idle_files(empty_base: pathlib.Path, logs: int = LOGS_PER_WEEK) -> tuple[int, dict[str, bytes]]:
    """Each log has one failed write, so the tree stays that of the base. Returns the first time; the last is now."""
    header, *state, end = frames_of(empty_base.read_bytes())
    *_, zxid, digest, now_ms = HEADER.unpack_from(header, 1)
    assert zxid == 0 and header.endswith(bytes(4))      # no timelines yet
    rest = header[1 + HEADER.size:-4] + struct.pack(">i3q??", 1, 7, 0, 1, False, False)      # one, which wrote all
    began_ms = int(now_ms) - logs * 10_000
    files = {}

    def write(kind: int, member: int, zxid: int, content: list[bytes]) -> None:
        at_ms = began_ms + zxid * 10_000 + member
        before = (zxid - 1, digest, at_ms - 10_000) if kind == LOG else (zxid, 0, 0)
        head = b"H" + HEADER.pack(kind, member, *before, zxid, digest, at_ms) + rest
        name = time.strftime("%Y%m%dT%H%M%S", time.gmtime(at_ms // 1000)) + f".{at_ms % 1000:03}Z-{zxid:016x}-{member}"
        files[name + (".log" if kind == LOG else ".base")] = file_of([head, *content, end])

    for zxid in range(logs + 1):
        failed = struct.pack(">iqiqqii", 36, 1, 1, zxid, began_ms + zxid * 10_000, Op.ERROR, -101)
        for member in (1, 2, 3):
            if zxid > 0:
                write(LOG, member, zxid, [b"T" + failed])
            if zxid % LOGS_PER_BASE == 0:
                write(BASE, member, zxid, state)
    return began_ms, files


def write_idle_week(empty_base: pathlib.Path, directory: pathlib.Path, logs: int = LOGS_PER_WEEK) -> int:
    began_ms, files = idle_files(empty_base, logs)
    for name, content in files.items():
        (directory / name).write_bytes(content)
    return began_ms
