"""Credentials as the ensemble stores them, written by a connection of an operator."""

import hashlib
import secrets

import wire
from wire import Op

RECORDS = "/zookeeper/zabd_credentials"
ACL = [(wire.PERMS_ALL, "token", "operator")]


def new_token() -> str:
    return "zabd_" + secrets.token_hex(32)


def fingerprint(what: str | bytes) -> str:
    """Of a token, a subject, or a public key as DER."""
    return hashlib.sha256(what.encode() if isinstance(what, str) else what).hexdigest()


def store(operator: wire.RawConnection, of: str | bytes, **fields: object) -> None:
    """Creates or replaces the record, whose fields znode/credential.hpp describes."""
    path, data = f"{RECORDS}/{fingerprint(of)}", "".join(f"{key}={value}\n" for key, value in fields.items()).encode()
    operator.call(Op.CREATE, wire.create(RECORDS, acl=ACL))
    if operator.call(Op.CREATE, wire.create(path, data, ACL)).err != wire.Err.OK:
        operator.result(Op.SET_DATA, wire.set_data(path, data))
