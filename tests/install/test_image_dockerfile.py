"""The Dockerfile gives the image that scripts/image makes. buildah builds it, which needs no daemon."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator

import pytest

from debian_tree import package

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
pytestmark = pytest.mark.long

Buildah = Callable[..., str]


@pytest.fixture
def folder() -> Iterator[pathlib.Path]:
    path = pathlib.Path(tempfile.mkdtemp(prefix="zabd-dockerfile-", dir="/var/tmp"))
    yield path
    shutil.rmtree(path, ignore_errors=True)


@pytest.fixture
def buildah(folder: pathlib.Path) -> Buildah:
    """Runs a command of buildah's with a storage of its own, in which debian:12 is a fresh Debian 12, and
    micromamba's image has this machine's program and CAs."""
    def run(*words: str | os.PathLike[str]) -> str:
        storage = ["--storage-driver=vfs", f"--root={folder}/storage", f"--runroot={folder}/run"]
        done = subprocess.run(["buildah", *storage, *words], stdout=subprocess.PIPE, text=True, check=True)
        return done.stdout.strip()

    subprocess.run(["mmdebstrap", "--quiet", "--variant=apt", "bookworm", folder / "debian.tar"], check=True)
    base = run("from", "scratch")
    run("add", "--quiet", base, folder / "debian.tar", "/")
    run("commit", "--quiet", "--rm", base, "docker.io/library/debian:12")
    base = run("from", "scratch")
    run("copy", "--quiet", base, os.path.realpath(shutil.which("micromamba") or "micromamba"), "/bin/micromamba")
    run("copy", "--quiet", base, "/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs/")
    run("commit", "--quiet", "--rm", base, "docker.io/mambaorg/micromamba:2")
    return run


def files_of(root: pathlib.Path) -> dict[str, tuple[int, int, int, int]]:
    """Mode, owner and size of each file."""
    found = {}
    for path in root.rglob("*"):
        status = path.lstat()
        size = 0 if path.is_dir() else status.st_size
        found[str(path.relative_to(root))] = (status.st_mode, status.st_uid, status.st_gid, size)
    return found


def settings_of(image: str) -> dict[str, object]:
    shown = subprocess.run(["skopeo", "inspect", "--config", image], check=True, capture_output=True, text=True)
    config: dict[str, object] = json.loads(shown.stdout)["config"]
    return {name: value for name, value in config.items() if name != "Labels"}      # buildah notes its version there


def test_the_dockerfile_gives_the_same_image(folder: pathlib.Path, buildah: Buildah) -> None:
    packages = package("zabd").parent
    subprocess.run([REPOSITORY / "scripts/image", "--packages", packages, "--output", folder / "ours"], check=True)
    context = folder / "context"
    subprocess.run(["git", "clone", "--quiet", "--no-hardlinks", REPOSITORY, context], check=True)
    shutil.copytree(packages, context / "build/packages")
    buildah("build", "--pull-never", "--isolation=chroot", "--build-arg=PACKAGES=build/packages", "--tag=zabd",
            f"--file={context}/deploy/container/Dockerfile", context)
    buildah("push", "--quiet", "zabd", f"oci:{folder}/built:zabd")
    trees = {}
    for name, image in (("ours", f"{folder}/ours/zabd:0.7.0"), ("built", f"{folder}/built:zabd")):
        subprocess.run(["umoci", "unpack", "--image", image, folder / f"{name}-files"], check=True, capture_output=True)
        trees[name] = files_of(folder / f"{name}-files/rootfs"), settings_of(f"oci:{image}")
    assert trees["built"] == trees["ours"]
