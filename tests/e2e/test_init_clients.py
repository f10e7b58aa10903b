"""The lines of docs/bundles.md, with a member that `zabd init` has named by host or by address."""

import shutil

import pytest

import harness
from manual import blocks, filled
from test_tenant_setup import booted

pytestmark = pytest.mark.usefixtures("only_zabd")

NAME, ADDRESS = "zk1.example.org", "192.0.2.1"
OTHERS = ",zk2.example.org:2281,zk3.example.org:2281"
PROGRAM = """import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.ExponentialBackoffRetry;
class Example { public static void main(String[] words) throws Exception {
%s}}"""


class Site:
    def __init__(self, machine, host, directory):
        self.machine, self.host, self.directory = machine, host, directory

    def example(self, section, language):
        (text,) = blocks(f"bundles.md#{section}", language)
        return filled(text.replace(OTHERS, ""), {NAME: self.host})

    def run(self, program, name, text):
        (self.directory / name).write_text(text)
        return self.machine.type(f"cd zabd-ensemble; {program} {self.directory / name}")

    def curator(self, version, *options):
        jars = [f"/usr/share/java/{name}.jar" for name in (*harness.JARS, "curator-recipes")]
        if version == "3.9":        # the machine does not see the cache
            jars[:0] = [shutil.copy(harness.NEWER_JARS / f"{name}.jar", self.directory)
                        for name in ("zookeeper-jute", "zookeeper")]
        java = ["java", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", *options]
        return self.run(f"{' '.join(java)} -cp {':'.join(map(str, jars))}", "Example.java",
                        PROGRAM % self.example("curator-and-zookeepers-java-client", "java"))


@pytest.fixture(scope="module", params=[NAME, ADDRESS])
def site(request, tmp_path_factory):
    directory = tmp_path_factory.mktemp("site")
    with booted(directory) as machine:
        machine.type(f"ip address add {ADDRESS}/32 dev lo\n"
                     f"echo {ADDRESS} {NAME} >hosts; mount --bind hosts /etc/hosts\n"
                     f"zabd init {request.param}; zabd join zabd-ensemble/{request.param}\n"
                     f"cd zabd-ensemble; {blocks('bundles.md#connect-with-a-bundle')[0]}")
        yield Site(machine, request.param, directory)


def test_kazoo(site):
    assert site.run("python3", "example.py", site.example("kazoo", "python")) == "hello\n"


def test_curl(site):
    assert site.run("sh", "example.sh", site.example("curl", "sh").replace("curl", "curl -sS")) == "hello"


@pytest.mark.full
@pytest.mark.parametrize("version", ["3.8", "3.9"])
def test_curator(site, version):
    assert site.curator(version) == "hello\n"


@pytest.mark.full
def test_curator_that_finds_another_name_for_the_address(site):
    hosts = site.directory / "other-hosts"
    hosts.write_text(f"{ADDRESS} ip-192-0-2-1.internal.example {NAME}\n")
    assert site.curator("3.9", f"-Djdk.net.hosts.file={hosts}", "-Dzookeeper.fips-mode=false") == "hello\n"
