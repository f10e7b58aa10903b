"""A Kerberos realm of the tests' own: MIT's KDC as a child process, on loopback."""

from __future__ import annotations

import os
import pathlib
import shutil
import subprocess

import harness
from waiting import eventually

NAME = "ZABD.TEST"
PATH = os.environ["PATH"] + ":/usr/sbin"
CONFIG = """
[libdefaults]
default_realm = {name}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
udp_preference_limit = 1
[realms]
{name} = {{
    kdc = 127.0.0.1:{port}
    kdc_listen = 127.0.0.1:{port}
    kdc_tcp_listen = 127.0.0.1:{port}
    database_name = {directory}/principals
    key_stash_file = {directory}/stash
}}
"""


class Realm:
    def __init__(self, directory: pathlib.Path) -> None:
        self._directory = directory
        self._port = harness.free_port()
        self.config = str(directory / "krb5.conf")
        pathlib.Path(self.config).write_text(CONFIG.format(name=NAME, port=self._port, directory=directory))
        self.settings = {"java.security.krb5.conf": self.config}
        self._environment = {"PATH": PATH, "KRB5_CONFIG": self.config, "KRB5_KDC_PROFILE": self.config}

    @staticmethod
    def available() -> bool:
        return all(shutil.which(program, path=PATH) for program in ("krb5kdc", "kadmin.local", "kinit"))

    def __enter__(self) -> Realm:
        harness.run("kdb5_util", "create", "-s", "-P", "master", env=self._environment)
        self._kdc = subprocess.Popen(["krb5kdc", "-n"], env=self._environment)
        eventually(lambda: self._kdc.poll() is not None or harness.listens(self._kdc.pid, self._port))
        assert self._kdc.poll() is None, "the KDC does not start"
        return self

    def __exit__(self, *_: object) -> None:
        self._kdc.kill()
        self._kdc.wait()

    def keytab(self, principal: str) -> pathlib.Path:
        """Makes the principal, if it is new."""
        file = self._directory / (principal.replace("/", "_") + ".keytab")
        if not file.exists():
            harness.run("kadmin.local", "addprinc", "-randkey", principal, env=self._environment)
            harness.run("kadmin.local", "ktadd", "-k", file, principal, env=self._environment)
        return file

    def kinit(self, principal: str) -> dict[str, str]:
        """The variables with which a program has the principal's ticket."""
        keytab = self.keytab(principal)
        variables = {"KRB5_CONFIG": self.config, "KRB5CCNAME": f"{keytab}.tickets"}
        harness.run("kinit", "-k", "-t", keytab, principal, env={**self._environment, **variables})
        return variables

    def section(self, name: str, principal: str) -> str:
        """Of a JAAS file."""
        return (f"{name} {{\n  com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true\n"
                f'  keyTab="{self.keytab(principal)}" useTicketCache=false principal="{principal}@{NAME}";\n}};\n')
