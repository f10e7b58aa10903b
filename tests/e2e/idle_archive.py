"""Writes a week's archive of three members at the default intervals, in the format of docs/internals/storage.md."""

import functools
import pathlib
import struct
import time
from collections.abc import Iterator

from wire import Op

HEADER = struct.Struct(">Bi3q3q")       # kind, member, and the points `from` and `to`
BASE, LOG = 1, 2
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


def write_idle_week(empty_base: pathlib.Path, directory: pathlib.Path) -> int:
    """Each log has one failed write, so the tree stays that of the base. Returns the first time."""
    header, *state, end = frames_of(empty_base.read_bytes())
    *_, zxid, digest, now_ms = HEADER.unpack_from(header, 1)
    assert zxid == 0
    began_ms = int(now_ms) - 8 * 86_400_000

    def write(kind: int, member: int, zxid: int, content: list[bytes]) -> None:
        at_ms = began_ms + zxid * 10_000 + member
        before = (zxid - 1, digest, at_ms - 10_000) if kind == LOG else (zxid, 0, 0)
        head = b"H" + HEADER.pack(kind, member, *before, zxid, digest, at_ms) + header[1 + HEADER.size:]
        name = time.strftime("%Y%m%dT%H%M%S", time.gmtime(at_ms // 1000)) + f".{at_ms % 1000:03}Z-{zxid:016x}-{member}"
        (directory / (name + (".log" if kind == LOG else ".base"))).write_bytes(file_of([head, *content, end]))

    for zxid in range(7 * 8640 + 1):
        failed = struct.pack(">iqiqqii", 36, 1, 1, zxid, began_ms + zxid * 10_000, Op.ERROR, -101)
        for member in (1, 2, 3):
            if zxid > 0:
                write(LOG, member, zxid, [b"T" + failed])
            if zxid % 2160 == 0:
                write(BASE, member, zxid, state)
    return began_ms
