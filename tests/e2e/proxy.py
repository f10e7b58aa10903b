"""TCP links between the members of an ensemble that a test can cut, hold up and delay.

    with Mesh() as mesh:
        port = mesh.add("a", "b", target)   # what a dials to reach b's port `target`
        mesh.hold("a", "b")                 # nothing of what a sends reaches b
        mesh.heal()

What is held is not lost: as after a time without network, TCP delivers it when the way is free again, in order; a new
connection is established no sooner. What was cut is reset, and connecting is refused until heal(). What is half open
swallows all bytes and is reset by heal(). All methods take effect
before they return and may be called from any thread; the bytes move in a thread of their own.
"""

import asyncio
import collections
import contextlib
import socket
import struct
import threading

from waiting import SECONDS

HOST = "127.0.0.1"
CHUNK = 1 << 16
RETRY_SECONDS = 0.05


class Way:
    """From one member to another."""

    def __init__(self):
        self.free = asyncio.Event()
        self.free.set()
        self.cut = False
        self.delay = 0


class Mesh:
    def __init__(self):
        self._ways = collections.defaultdict(Way)
        self._connections = collections.defaultdict(dict)   # (source, target): writers of both ends -> whose end
        self._listeners = []
        self._patience = {}
        self._orphans = set()       # writers of ends whose other end is gone, and that are not told
        self._refusing = set()      # targets' ports
        self._swallowing = set()
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        async def end():
            while self._orphans:
                _reset(self._orphans.pop())
            for listener in self._listeners:
                listener.close()
            tasks = asyncio.all_tasks() - {asyncio.current_task()}
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        self._run(end())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def add(self, source, target, port, patience=0):
        """The port on which `source` reaches the `target`'s port, which may begin to listen `patience` seconds late."""
        self._patience[port] = patience
        return self._run(self._listen(source, target, port))

    def hold(self, source, target):
        """In this direction alone."""
        self._change(lambda: self._ways[source, target].free.clear())

    def cut(self, one, other):
        """In both directions."""
        def apply():
            for pair in ((one, other), (other, one)):
                self._ways[pair].cut = True
                for writer in self._connections[pair]:
                    _reset(writer)
        self._change(apply)

    def half_open(self, knows, unaware):
        """Their connections are reset at one end and silent at the other. New ones work."""
        def apply():
            for pair in ((knows, unaware), (unaware, knows)):
                for writer, member in self._connections[pair].items():
                    if member == unaware:
                        self._orphans.add(writer)
                    else:
                        _reset(writer)
        self._change(apply)

    def refuse(self, port):
        """New connections to a target's port are reset."""
        self._change(lambda: self._refusing.add(port))

    def swallow(self, port):
        """New connections to a target's port never get there. Those made until heal() stay silent for ever."""
        self._change(lambda: self._swallowing.add(port))

    def delay(self, source, target, seconds):
        """For each piece that goes this way."""
        self._change(lambda: setattr(self._ways[source, target], "delay", seconds))

    def heal(self, but=None):
        """All ways are free and swift again, except those from and to `but`."""
        def apply():
            for pair, way in self._ways.items():
                if but not in pair:
                    way.free.set()
                    way.cut, way.delay = False, 0
            while self._orphans:
                _reset(self._orphans.pop())
            self._refusing.clear()
            self._swallowing.clear()
        self._change(apply)

    # --- inside: all of it in the loop's thread ---

    def _run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result(SECONDS)

    def _change(self, apply):
        async def change():
            apply()
        self._run(change())

    async def _listen(self, source, target, port):
        async def serve(reader, writer):
            await self._serve((source, target), port, reader, writer)
        self._listeners.append(await asyncio.start_server(serve, HOST, 0))
        return self._listeners[-1].sockets[0].getsockname()[1]

    async def _serve(self, pair, port, reader, writer):
        there, back = self._ways[pair], self._ways[pair[::-1]]
        writers = self._connections[pair]
        writers[writer] = pair[0]
        onward = None
        try:
            await there.free.wait()
            await back.free.wait()
            if there.cut or port in self._refusing:
                return _reset(writer)
            if port in self._swallowing:
                return await _discard(reader)
            try:
                answers, onward = await _connect(port, self._patience[port])
            except OSError:
                return _reset(writer)       # as the target itself would have refused
            writers[onward] = pair[1]
            ways = self._pump(there, reader, onward), self._pump(back, answers, writer)
            await asyncio.gather(*ways, return_exceptions=True)
        finally:
            for end in filter(None, (writer, onward)):
                del writers[end]
                if end not in self._orphans:
                    end.close()

    async def _pump(self, way, reader, writer):
        try:
            while data := await reader.read(CHUNK):
                if way.delay:
                    await asyncio.sleep(way.delay)
                await way.free.wait()
                writer.write(data)
                await writer.drain()
            await way.free.wait()
            if writer not in self._orphans:
                writer.write_eof()
        except OSError:
            await way.free.wait()       # a reset takes the same way
            if writer not in self._orphans:
                _reset(writer)


async def _connect(port, patience):
    for _ in range(round(patience / RETRY_SECONDS)):
        with contextlib.suppress(ConnectionRefusedError):
            return await asyncio.open_connection(HOST, port)
        await asyncio.sleep(RETRY_SECONDS)
    return await asyncio.open_connection(HOST, port)


async def _discard(reader):
    with contextlib.suppress(OSError):
        while await reader.read(CHUNK):
            pass


def _reset(writer):
    if (raw := writer.get_extra_info("socket")) and raw.fileno() >= 0:
        raw.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    writer.transport.abort()
