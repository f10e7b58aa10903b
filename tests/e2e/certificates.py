"""Certificates for tests, made with the openssl command.

    authority = Authority(directory, "ca")
    app = authority.issue("app", hosts=["localhost", "127.0.0.1"])
    app.pem, app.p12, authority.certificate
"""

from __future__ import annotations

import datetime
import pathlib
import subprocess
from collections.abc import Sequence

PASSWORD = "secret"
CONFIG = """
[ca]
default_ca = here
[here]
new_certs_dir = {directory}
database = {directory}/issued
serial = {directory}/serial
default_md = sha256
default_days = 30
default_crl_days = 30
policy = any
copy_extensions = copy
unique_subject = no
x509_extensions = issued
[issued]
authorityKeyIdentifier = keyid
[any]
countryName = optional
organizationName = optional
organizationalUnitName = optional
commonName = supplied
emailAddress = optional
[authority]
subjectKeyIdentifier = hash
basicConstraints = critical, CA:true
keyUsage = critical, keyCertSign, cRLSign, digitalSignature
[req]
distinguished_name = name
[name]
"""


def openssl(*arguments: str | pathlib.Path) -> None:
    done = subprocess.run(["openssl", *arguments], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, f"openssl {arguments}: {done.stderr}"


def write_private(path: pathlib.Path, text: str) -> None:
    path.touch(mode=0o600)
    path.write_text(text)


class Certificate:
    """Files of one certificate: `key`, `certificate`, both as `pem`, and as `p12` with PASSWORD."""

    def __init__(self, directory: pathlib.Path, name: str) -> None:
        self.key = directory / f"{name}.key"
        self.certificate = directory / f"{name}.crt"
        self.pem = directory / f"{name}.pem"
        self.p12 = directory / f"{name}.p12"


class Authority:
    """An authority in a folder of its own."""

    def __init__(self, directory: pathlib.Path, name: str) -> None:
        self._directory = directory / name
        self._directory.mkdir(parents=True)
        self._key = self._directory / "authority.key"
        self.certificate = self._directory / "authority.crt"
        self._config = self._directory / "openssl.cnf"
        self._config.write_text(CONFIG.format(directory=self._directory))
        (self._directory / "issued").touch()
        (self._directory / "serial").write_text("1000\n")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30",
                "-config", self._config, "-extensions", "authority", "-subj", f"/O=zabd tests/CN={name}",
                "-keyout", self._key, "-out", self.certificate)

    def issue(self, name: str, hosts: Sequence[str] = (), subject: str = "", days: float = 30,
              rsa: bool = False, extension: str = "", begins_in_days: float = -40) -> Certificate:
        """`days` below 0: it ended so many days ago. `subject` as in "/O=Example/CN=app"; default: /CN=NAME."""
        made = Certificate(self._directory, name)
        request = self._directory / f"{name}.csr"
        names = ",".join(("IP:" if host[0].isdigit() else "DNS:") + host for host in hosts)
        kind = ["rsa:2048"] if rsa else ["ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]
        openssl("req", "-new", "-newkey", *kind, "-nodes", "-config", self._config, "-utf8",
                "-subj", subject or f"/CN={name}", "-keyout", made.key, "-out", request,
                *(["-addext", f"subjectAltName={names}"] if names else []),
                *(["-addext", extension] if extension else []))
        now = datetime.datetime.now(datetime.timezone.utc)
        begin, end = now + datetime.timedelta(days=begins_in_days), now + datetime.timedelta(days=days)
        openssl("ca", "-batch", "-notext", "-config", self._config, "-cert", self.certificate, "-keyfile", self._key,
                "-in", request, "-out", made.certificate, "-utf8", "-startdate", begin.strftime("%Y%m%d%H%M%SZ"),
                "-enddate", end.strftime("%Y%m%d%H%M%SZ"))
        write_private(made.pem, made.key.read_text() + made.certificate.read_text())
        openssl("pkcs12", "-export", "-in", made.pem, "-out", made.p12, "-passout", f"pass:{PASSWORD}")
        return made

    def subordinate(self, name: str, days: float = 30, begins_in_days: float = -40) -> Authority:
        """An intermediate authority."""
        own = self.issue(name, days=days, begins_in_days=begins_in_days, extension="basicConstraints=critical,CA:true")
        made = Authority(self._directory, name)
        made._key, made.certificate = own.key, own.certificate
        return made

    def issue_as_asked(self, name: str, subject: str, string_mask: str = "utf8only",
                       extension: str = "") -> Certificate:
        """With any subject, which stays as it is. `string_mask` tells OpenSSL which types of strings to use."""
        made = Certificate(self._directory, name)
        config = self._directory / f"{name}.cnf"
        config.write_text(f"[req]\ndistinguished_name = name\nstring_mask = {string_mask}\n[name]\n")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-utf8",
                "-config", config, "-subj", subject, "-CA", self.certificate, "-CAkey", self._key, "-keyout", made.key,
                "-out", made.certificate, *(["-addext", extension] if extension else []))
        write_private(made.pem, made.key.read_text() + made.certificate.read_text())
        return made

    def revoke(self, issued: Certificate) -> None:
        self._as_authority("-revoke", issued.certificate)

    def revocation_list(self, form: str = "PEM", days: float = 30) -> bytes:
        """`days` below 0: it expired so many days ago."""
        made, converted = self._directory / "crl.pem", self._directory / "crl"
        now = datetime.datetime.now(datetime.timezone.utc)
        begin, end = ((now + datetime.timedelta(days=at)).strftime("%Y%m%d%H%M%SZ") for at in (min(2 * days, 0), days))
        self._as_authority("-gencrl", "-crl_lastupdate", begin, "-crl_nextupdate", end, "-out", made)
        openssl("crl", "-in", made, "-outform", form, "-out", converted)
        return converted.read_bytes()

    def answer_ocsp(self, request: bytes, signer: Certificate | None = None) -> bytes:
        """Signed by the authority itself, unless there is a `signer`."""
        asked, answer = self._directory / "ocsp.request", self._directory / "ocsp.answer"
        asked.write_bytes(request)
        certificate, key = (signer.certificate, signer.key) if signer else (self.certificate, self._key)
        openssl("ocsp", "-index", self._directory / "issued", "-CA", self.certificate, "-rsigner", certificate,
                "-rkey", key, "-ndays", "1", "-reqin", asked, "-respout", answer)
        return answer.read_bytes()

    def _as_authority(self, *arguments: str | pathlib.Path) -> None:
        openssl("ca", "-config", self._config, "-cert", self.certificate, "-keyfile", self._key, *arguments)
