"""Delays IPv4 packets that this network namespace forwards, by a time for each pair of addresses.

The router sends them into a tun device, and a child process writes them back when they are due. So TCP's handshakes and
windows see the delay, which a proxy would hide. netem does the same, but many kernels of virtual machines lack it.
"""

import contextlib
import fcntl
import heapq
import itertools
import json
import os
import pathlib
import select
import signal
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence

DEVICE = "delay"
TABLE = 100     # of routes

# From linux/if_tun.h. With offloads a packet has up to 64 KiB, so Python keeps up.
TUNSETIFF, IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x400454ca, 0x1, 0x1000, 0x4000
TUNSETOFFLOAD, TUN_F_CSUM, TUN_F_TSO4 = 0x400454d0, 0x1, 0x2
VNET_HEADER_BYTES = 10
PACKET_BYTES_MAX = VNET_HEADER_BYTES + (64 << 10)
ADDRESSES = slice(VNET_HEADER_BYTES + 12, VNET_HEADER_BYTES + 20)

Delay = tuple[str, str, float]      # source, destination, seconds


@contextlib.contextmanager
def delaying(delays: Sequence[Delay]) -> Iterator[None]:
    """Use it once, inside namespaces.namespace()."""
    with open("/dev/net/tun", "r+b", buffering=0) as tun:
        fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH", DEVICE.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
        fcntl.ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
        for setting in pathlib.Path("/proc/sys/net/ipv4/conf").glob("*/rp_filter"):
            setting.write_text("0")
        commands = [f"link set {DEVICE} up txqueuelen 10000", f"route add default dev {DEVICE} table {TABLE}",
                    f"rule add priority 2000 iif {DEVICE} table main",
                    *(f"rule add priority 2001 from {one} to {other} table {TABLE}" for one, other, _ in delays)]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
        with subprocess.Popen([sys.executable, __file__, json.dumps(delays)], stdin=tun) as child:
            try:
                yield
            finally:
                child.kill()


def forward(tun: int, delays: Sequence[Delay]) -> None:
    seconds = {socket.inet_aton(source) + socket.inet_aton(target): delay for source, target, delay in delays}
    under_way: list[tuple[float, int, bytes]] = []
    for number in itertools.count():
        while under_way and under_way[0][0] <= time.monotonic():
            os.write(tun, heapq.heappop(under_way)[2])
        if select.select([tun], [], [], max(0, under_way[0][0] - time.monotonic()) if under_way else None)[0]:
            packet = os.read(tun, PACKET_BYTES_MAX)
            if (delay := seconds.get(packet[ADDRESSES])) is not None:
                heapq.heappush(under_way, (time.monotonic() + delay, number, packet))


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    with contextlib.suppress(PermissionError):
        os.nice(-15)        # a busy server must not lengthen the links
    forward(sys.stdin.fileno(), json.loads(sys.argv[1]))
