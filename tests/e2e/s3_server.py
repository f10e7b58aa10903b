"""An S3 server with one bucket, whose objects are files. It has what rclone uses, a company's rules, and faults.

Sources of its statuses, codes and headers:
- S3's API reference: the list of error codes, PutObject (ACL, Content-MD5, If-None-Match), HeadObject (an error has no
  body), Object (ETag) and InvalidObjectState.
- S3's user guide: "S3 Object Lock overview".
- Cloud Storage: "IAM permissions for XML requests", and "HTTP status and error codes for XML".
"""

import base64
import bisect
import calendar
import contextlib
import dataclasses
import email.message
import email.utils
import enum
import hashlib
import hmac
import http.server
import os
import pathlib
import re
import socket
import sys
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable
from typing import Any
from xml.sax.saxutils import escape

KEY, SECRET, EXPIRED_TOKEN = "test-access-key", "test-secret-key", "test-expired-token"
BUCKET = "bucket"
PAGE_KEYS = 1000
SKEW_SECONDS_MAX = 15 * 60
ERRORS = {
    "AccessControlListNotSupported": (400, "The bucket does not allow ACLs"),
    "AccessDenied": (403, "Access Denied"),
    "BadDigest": (400, "The Content-MD5 you specified did not match what we received."),
    "ExpiredToken": (400, "The provided token has expired."),
    "InternalError": (500, "We encountered an internal error. Please try again."),
    "InvalidAccessKeyId": (403, "The AWS Access Key Id you provided does not exist in our records."),
    "InvalidObjectState": (403, "The operation is not valid for the object's storage class"),
    "InvalidRange": (416, "The requested range is not satisfiable"),
    "InvalidRequest": (400, "Content-MD5 OR x-amz-checksum- HTTP header is required with Object Lock parameters"),
    "NoSuchBucket": (404, "The specified bucket does not exist"),
    "NoSuchKey": (404, "The specified key does not exist."),
    "NoSuchUpload": (404, "The specified multipart upload does not exist."),
    "NotImplemented": (501, "A header you provided implies functionality that is not implemented."),
    "PreconditionFailed": (412, "At least one of the preconditions you specified did not hold."),
    "RequestTimeTooSkewed": (403, "The difference between the request time and the current time is too large."),
    "SignatureDoesNotMatch": (403, "The request signature we calculated does not match the signature you provided."),
    "SlowDown": (503, "Please reduce your request rate."),
}


class Rule(enum.Flag):
    OWNER_ENFORCED = enum.auto()        # another account's, without ACLs: takes none, or bucket-owner-full-control
    OWNER_FULL_CONTROL = enum.auto()    # another account's, whose policy demands that ACL
    KMS = enum.auto()                   # SSE-KMS: an ETag is not the content's MD5
    NO_DELETE = enum.auto()             # GCS without storage.objects.delete, which replacing needs too
    OBJECT_LOCK = enum.auto()           # an upload needs a checksum. Replacing and deleting only hide the version
    IF_NONE_MATCH = enum.auto()         # the policy demands that header, and forbids deleting


@dataclasses.dataclass(frozen=True)
class Fault:
    """Without a `code`, the connection breaks or stalls: before the answer or, if `after`, in the middle of it."""

    code: str = ""              # of ERRORS
    after: bool = False         # the request has its effect first
    stalls: bool = False        # until the server's `fault` is replaced


@dataclasses.dataclass
class Request:
    operation: str              # LIST, HEAD, GET, PUT, DELETE; of a multipart upload: BEGIN, PART, COMPLETE, ABORT
    key: str
    query: dict[str, str]
    headers: email.message.Message
    status: int = 0             # once it is answered

    @property
    def name(self) -> str:
        return self.key.rpartition("/")[2]


@dataclasses.dataclass
class _Answer:
    status: int = 200
    body: bytes = b""
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


class _Refused(Exception):
    """Its argument is a code of ERRORS."""


def _refuse_if(condition: object, code: str) -> None:
    if condition:
        raise _Refused(code)


def _elements(**texts: object) -> str:
    return "".join(f"<{name}>{escape(str(text))}</{name}>" for name, text in texts.items())


def _document(root: str, content: str, status: int = 200) -> _Answer:
    text = f'<?xml version="1.0" encoding="UTF-8"?>\n<{root}>{content}</{root}>'
    return _Answer(status, text.encode(), {"Content-Type": "application/xml"})


def _error(code: str) -> _Answer:
    status, message = ERRORS[code]
    return _document("Error", _elements(Code=code, Message=message, RequestId="0"), status)


def _signature(method: str, path: str, request: Request, scope: str, signed: str) -> str:
    """Signature Version 4."""
    query = urllib.parse.urlencode(sorted(request.query.items()), quote_via=urllib.parse.quote)
    headers = [f"{name}:{' '.join(request.headers.get(name, '').split())}" for name in signed.split(";")]
    canonical = "\n".join([method, path, query, *headers, "", signed, request.headers["X-Amz-Content-Sha256"]])
    hashed = hashlib.sha256(canonical.encode()).hexdigest()
    text = "\n".join(["AWS4-HMAC-SHA256", request.headers["X-Amz-Date"], scope, hashed])
    digest = b"AWS4" + SECRET.encode()
    for part in (*scope.split("/"), text):
        digest = hmac.digest(digest, part.encode(), "sha256")
    return digest.hex()


class S3Server:
    """A test may change the public attributes, and the files below `root`, at any time."""

    def __init__(self, root: pathlib.Path, host: str, port: int, rules: Rule = Rule(0)) -> None:
        self.rules = rules
        self.cold: dict[str, str] = {}          # by key: GLACIER, DEEP_ARCHIVE, or INTELLIGENT_TIERING if archived
        self.in_memory: dict[str, bytes] = {}   # by key: more objects, only to be read. Many files take minutes
        self.clock_ahead_seconds = 0
        self.fault: Callable[[Request], Fault | None] | None = None     # is called for one request at a time
        self.requests: list[Request] = []
        self.replaced: list[str] = []           # the keys of objects that an upload has replaced
        self._root, self._endpoint = root, (host, port)
        self._lock = threading.Lock()
        self._keys: list[str] = []              # as of the last first page or upload
        self._headers: dict[str, dict[str, str]] = {}       # by key: metadata, and the ETag of a multipart upload
        self._uploads: dict[str, tuple[Request, dict[int, bytes]]] = {}
        self._listener: _Listener | None = None

    def listen(self) -> None:
        self._listener = _Listener(self._endpoint, self)
        threading.Thread(target=self._listener.serve_forever, args=(0.02,), daemon=True).start()

    def kill(self) -> None:
        """Also breaks the connections."""
        if listener := self._listener:
            self._listener = None
            listener.shutdown()
            listener.server_close()
            for connection in list(listener.connections):
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

    def serve(self, method: str, target: str, headers: email.message.Message, body: bytes,
              send: Callable[[_Answer, bool], None]) -> bool:
        """`send` takes the answer, and whether to send all of it. Returns whether the connection lasts."""
        url = urllib.parse.urlsplit(target)
        bucket, _, key = urllib.parse.unquote(url.path[1:]).partition("/")
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if "uploads" in query or "uploadId" in query:
            operation = {"PUT": "PART", "DELETE": "ABORT"}.get(method, "BEGIN" if "uploads" in query else "COMPLETE")
        else:
            operation = "LIST" if method == "GET" and not key else method
        request = Request(operation, key, query, headers)
        with self._lock:
            self.requests.append(request)
            choose, listener = self.fault, self._listener
            fault = choose(request) if choose else None
            answer = None
            if not fault or fault.after:
                try:
                    self._authenticate(method, url.path, request)
                    _refuse_if(bucket != BUCKET, "NoSuchBucket")
                    answer = self._perform(request, body)
                except _Refused as refusal:
                    answer = _error(refusal.args[0])
        if fault and fault.code:
            answer = _error(fault.code)
        if answer and (not fault or fault.code):
            request.status = answer.status
            send(answer, True)
            return True
        if answer and answer.body and method != "HEAD":
            send(answer, False)
        while fault and fault.stalls and self.fault is choose and self._listener is listener:
            time.sleep(0.02)
        return False

    def _authenticate(self, method: str, path: str, request: Request) -> None:
        parts = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=(.*?)/(.*), ?SignedHeaders=(.*), ?Signature=(.*)",
                             request.headers.get("Authorization", ""))
        if not parts:
            raise _Refused("AccessDenied")
        key, scope, signed, signature = parts.groups()
        signed_at = calendar.timegm(time.strptime(request.headers["X-Amz-Date"], "%Y%m%dT%H%M%SZ"))
        _refuse_if(abs(time.time() + self.clock_ahead_seconds - signed_at) > SKEW_SECONDS_MAX, "RequestTimeTooSkewed")
        _refuse_if(key != KEY, "InvalidAccessKeyId")
        _refuse_if(request.headers["X-Amz-Security-Token"] == EXPIRED_TOKEN, "ExpiredToken")
        _refuse_if(signature != _signature(method, path, request, scope, signed), "SignatureDoesNotMatch")

    def _perform(self, request: Request, body: bytes) -> _Answer:
        _refuse_if(".." in request.key.split("/") or request.key.startswith("/"), "AccessDenied")
        _refuse_if("X-Amz-Copy-Source" in request.headers or "X-Amz-Decoded-Content-Length" in request.headers,
                   "NotImplemented")
        match request.operation:
            case "LIST":
                return self._list(request.query)
            case "HEAD" if not request.key:
                return _Answer()
            case "HEAD" | "GET":
                return self._read(request)
            case "PUT" if request.key:
                self._check_acl(request)
                self._check_content(request, body)
                self._check_replacing(request)
                self._write(request, body, {})
                return _Answer(headers={"ETag": self._etag(body), **self._encryption()})
            case "DELETE" if request.key:
                _refuse_if(self.rules & (Rule.NO_DELETE | Rule.IF_NONE_MATCH), "AccessDenied")
                (self._root / request.key).unlink(missing_ok=True)
                return _Answer(204)
            case "BEGIN":
                self._check_acl(request)
                upload = uuid.uuid4().hex
                self._uploads[upload] = request, {}
                return _document("InitiateMultipartUploadResult", _elements(Key=request.key, UploadId=upload))
            case "PART" | "COMPLETE" | "ABORT":
                return self._continue_upload(request, body)
        raise _Refused("NotImplemented")

    def _continue_upload(self, request: Request, body: bytes) -> _Answer:
        upload = request.query["uploadId"]
        _refuse_if(upload not in self._uploads, "NoSuchUpload")
        begin, parts = self._uploads[upload]
        if request.operation == "PART":
            self._check_content(request, body)
            parts[int(request.query["partNumber"])] = body
            return _Answer(headers={"ETag": self._etag(body), **self._encryption()})
        if request.operation == "ABORT":
            del self._uploads[upload]
            return _Answer(204)
        self._check_replacing(request)
        del self._uploads[upload]
        chosen = [parts[int(number)] for number in re.findall(rb"<PartNumber>(\d+)<", body)]
        etag = self._etag(b"".join(hashlib.md5(part).digest() for part in chosen))[:-1] + f'-{len(chosen)}"'
        self._write(begin, b"".join(chosen), {"ETag": etag})
        return _document("CompleteMultipartUploadResult", _elements(Key=request.key, ETag=etag))

    def _check_acl(self, request: Request) -> None:
        acl = request.headers["X-Amz-Acl"]
        if acl != "bucket-owner-full-control":
            _refuse_if(Rule.OWNER_ENFORCED in self.rules and acl, "AccessControlListNotSupported")
            _refuse_if(Rule.OWNER_FULL_CONTROL in self.rules, "AccessDenied")

    def _check_content(self, request: Request, body: bytes) -> None:
        md5 = request.headers["Content-MD5"]
        _refuse_if(md5 and base64.b64decode(md5) != hashlib.md5(body).digest(), "BadDigest")
        has_checksum = md5 or any(name.lower().startswith("x-amz-checksum-") for name in request.headers)
        _refuse_if(Rule.OBJECT_LOCK in self.rules and not has_checksum, "InvalidRequest")

    def _check_replacing(self, request: Request) -> None:
        conditional, exists = request.headers["If-None-Match"] == "*", (self._root / request.key).exists()
        _refuse_if(Rule.IF_NONE_MATCH in self.rules and not conditional, "AccessDenied")
        _refuse_if(exists and Rule.NO_DELETE in self.rules, "AccessDenied")
        _refuse_if(exists and conditional, "PreconditionFailed")

    def _write(self, request: Request, content: bytes, headers: dict[str, str]) -> None:
        file, unfinished = self._root / request.key, self._root.with_suffix(".upload")
        if file.exists():
            self.replaced.append(request.key)
        file.parent.mkdir(parents=True, exist_ok=True)
        unfinished.write_bytes(content)
        unfinished.rename(file)
        self._keys = []
        self.cold.pop(request.key, None)
        self._headers[request.key] = headers | {name: value for name, value in request.headers.items()
                                                if name.lower().startswith("x-amz-meta-")}

    def _object(self, key: str) -> tuple[bytes, float] | None:
        """Its content and its time."""
        if key in self.in_memory:
            return self.in_memory[key], 0
        try:
            with open(f"{self._root}/{key}", "rb", buffering=0) as file:
                return file.read(), os.fstat(file.fileno()).st_mtime
        except (FileNotFoundError, IsADirectoryError, NotADirectoryError):
            return None

    def _etag(self, content: bytes) -> str:
        return f'"{hashlib.md5(content + b"data key" * (Rule.KMS in self.rules)).hexdigest()}"'

    def _encryption(self) -> dict[str, str]:
        return {"x-amz-server-side-encryption": "aws:kms" if Rule.KMS in self.rules else "AES256"}

    def _read(self, request: Request) -> _Answer:
        if not (found := self._object(request.key)):
            raise _Refused("NoSuchKey")
        content, modified = found
        headers = {"ETag": self._etag(content), "Last-Modified": email.utils.formatdate(modified, usegmt=True),
                   "Accept-Ranges": "bytes", **self._encryption(), **self._headers.get(request.key, {})}
        if request.key in self.cold:
            _refuse_if(request.operation == "GET", "InvalidObjectState")
            headers["x-amz-storage-class"] = self.cold[request.key]
        if not (asked := re.fullmatch(r"bytes=(\d*)-(\d*)", request.headers.get("Range", ""))):
            return _Answer(200, content, headers)
        first = int(asked[1]) if asked[1] else max(0, len(content) - int(asked[2]))
        part = content[first:int(asked[2]) + 1 if asked[1] and asked[2] else None]
        _refuse_if(not part, "InvalidRange")
        return _Answer(206, part, headers | {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(content)}"})

    def _list(self, query: dict[str, str]) -> _Answer:
        prefix, delimiter = query.get("prefix", ""), query.get("delimiter")
        after = query.get("continuation-token") or query.get("start-after") or query.get("marker") or ""
        if not after or not self._keys:
            files = (f"{folder}/{name}" for folder, _, names in os.walk(self._root) for name in names)
            self._keys = sorted([*self.in_memory, *(file.removeprefix(f"{self._root}/") for file in files)])

        def encode(key: str) -> str:
            return urllib.parse.quote(key) if "encoding-type" in query else key

        entries: dict[str, str] = {}
        more = False
        first = max(bisect.bisect(self._keys, after), bisect.bisect_left(self._keys, prefix))
        for index in range(first, len(self._keys)):
            key = self._keys[index]
            if not key.startswith(prefix):
                break
            rolled_up = delimiter and delimiter in key[len(prefix):]
            entry = key[:key.index(delimiter, len(prefix)) + len(delimiter)] if delimiter and rolled_up else key
            if entry in entries or entry == after:
                continue
            if more := len(entries) == min(PAGE_KEYS, int(query.get("max-keys", PAGE_KEYS))):
                break
            if rolled_up:
                entries[entry] = f"<CommonPrefixes>{_elements(Prefix=encode(entry))}</CommonPrefixes>"
            elif found := self._object(key):
                entries[entry] = "<Contents>" + _elements(
                    Key=encode(key), LastModified=time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(found[1])),
                    ETag=self._headers.get(key, {}).get("ETag") or self._etag(found[0]), Size=len(found[0]),
                    StorageClass=self.cold.get(key, "STANDARD")) + "</Contents>"
        head = _elements(Name=BUCKET, Prefix=encode(prefix), IsTruncated=str(more).lower())
        if "encoding-type" in query:
            head += _elements(EncodingType="url")
        if more and query.get("list-type") == "2":
            head += _elements(NextContinuationToken=max(entries))
        elif more and delimiter:
            head += _elements(NextMarker=encode(max(entries)))
        return _document("ListBucketResult", head + "".join(entries.values()))


class _Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, endpoint: tuple[str, int], s3: S3Server) -> None:
        super().__init__(endpoint, _Connection)
        self.s3 = s3
        self.connections: set[socket.socket] = set()

    def server_bind(self) -> None:
        """Unlike HTTPServer's, this asks no DNS server."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)


class _Connection(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Listener

    def handle(self) -> None:
        self.server.connections.add(self.connection)
        try:
            super().handle()
        finally:
            self.server.connections.remove(self.connection)

    def log_message(self, *_: Any) -> None:
        pass

    def date_time_string(self, timestamp: float | None = None) -> str:
        return super().date_time_string(int(time.time()) + self.server.s3.clock_ahead_seconds)

    def _send(self, answer: _Answer, whole: bool) -> None:
        self.send_response(answer.status)
        for name, value in {"Content-Length": str(len(answer.body)), "x-amz-request-id": "0", **answer.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer.body if whole else answer.body[:len(answer.body) // 2])

    def do_GET(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length or not self.server.s3.serve(self.command, self.path, self.headers, body, self._send):
            self.close_connection = True

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET
