"""The packages for 64-bit ARM: compiled here, and run by an emulator."""

import pytest

from debian_tree import DebianTree, packages


@pytest.mark.long
def test_a_first_use_on_arm64() -> None:
    package = packages("--arch", "arm64")["zabd"]
    with DebianTree() as tree:
        tree.add_architecture("arm64")
        tree.install("qemu-user-static", package)
        printed = tree.run("""
            emulator=qemu-aarch64-static
            $emulator /usr/bin/zabd /etc/zabd/zoo.cfg >/tmp/log 2>&1 &
            until grep -s "listens on" /tmp/log; do kill -0 $! || exit; sleep 0.1; done
            $emulator /usr/bin/zabctl create /hello world
            $emulator /usr/bin/zabctl get /hello
            kill $!
            wait $! && echo "ended well" """, timeout=300)
        assert printed.endswith("world\nended well\n"), printed
