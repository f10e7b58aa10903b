"""Servers whose nodes are near the end of their sequence counters.

    with near_the_end(harness.zabd(directory), "/locks/a", "/queue", left=3) as server:
"""

import pathlib
import struct
import zlib

import harness

END = 2**31 - 1     # the first number that is not given
ZXID = 0x100000002


def near_the_end(server: harness.Server, *parents: str, left: int = 0, zxid: int = ZXID) -> harness.Server:
    """Gives a server of either kind, which has never run, a ZooKeeper snapshot with `parents` and their ancestors.

    Each parent is persistent and empty, and has `left` numbers left. Below 0, its counter has wrapped. For an ensemble,
    call it with each member."""
    def text(value: str) -> bytes:
        return struct.pack(">i", len(value.encode())) + value.encode()

    paths = {*parents, "/zookeeper/config", "/zookeeper/quota"}
    paths |= {str(ancestor) for path in paths for ancestor in pathlib.PurePosixPath(path).parents}
    content = b"ZKSN" + struct.pack(">iqi", 2, -1, 0)       # version, database id, no sessions
    content += struct.pack(">iqii", 1, 1, 1, 31) + text("world") + text("anyone")       # one ACL
    for path in sorted(paths):
        creations = END - left if path in parents else 0
        content += text(path.rstrip("/")) + text("")
        content += struct.pack(">qqqqqiIiqq", 1, zxid, zxid, 0, 0, 0, creations, 0, 0, zxid)
    content += text("/")
    folder = server.data_dir / "version-2"
    folder.mkdir(parents=True)
    (folder / f"snapshot.{zxid:x}").write_bytes(content + struct.pack(">q", zlib.adler32(content)) + text("/"))
    for name in ("acceptedEpoch", "currentEpoch"):
        (folder / name).write_text(str(zxid >> 32))
    return server
