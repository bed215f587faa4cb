"""Parses the connection string, and decides whether the client uses TLS and who may receive its token.

No error quotes a part of the connection string. After a typing mistake, any part can contain the token.
"""

import codecs
import contextlib
import ipaddress
import os
import pathlib
import re
import ssl
from collections.abc import Callable

from . import _arguments as check

FilePath = str | os.PathLike[str]

ENDPOINT = re.compile(r"(?ai)(?:https?://)?(?P<host>[\w.-]+|\[[0-9a-f:.]+\]):(?P<port>\d{1,5})/?")
TOKEN = re.compile(r"[ -~]+")
# OSError would include the TimeoutError of a signal handler.
PEM_FILE_ERRORS = (FileNotFoundError, IsADirectoryError, PermissionError, ssl.SSLError, TypeError)
SYNTAX_ADVICE = "Use 'HOST:PORT,HOST:PORT' or 'Endpoints=https://HOST:PORT,https://HOST:PORT;Token=TOKEN'."


class Settings:
    """The validated arguments of a client's constructor, which documents them."""

    def __init__(
        self,
        connection_string: str,
        token: str | Callable[[], str] | None,
        token_file: FilePath | None,
        tls_files: tuple[FilePath | None, FilePath | None, FilePath | None],
        allow_insecure_token: bool,
        timeout: float,
        stall_timeout: float,
    ) -> None:
        self.timeout = check.seconds("timeout", timeout, 0.01, 600)
        self.stall_timeout = check.seconds("stall_timeout", stall_timeout, 0.1, 600)
        self._allow_insecure_token = check.boolean("allow_insecure_token", allow_insecure_token)

        endpoints, embedded_token = _parse_connection_string(connection_string)
        if token is not None and embedded_token is not None:
            raise ValueError("Invalid token, because connection_string has one too. Remove one of them.")
        self._token = embedded_token or token
        self.has_token_function = callable(token)
        """Such a function can return another user's token for each caller."""
        if token_file is not None:
            if self._token is not None:
                raise ValueError("Invalid token_file, because a token is set too. Remove one of them.")
            self._token = TokenFile(token_file).get_token
        if not callable(self._token):
            self.get_token()

        has_tls_files = any(file is not None for file in tls_files)
        has_tls_endpoint = any(endpoint.lower().startswith("https://") for endpoint in endpoints)
        self.scheme = "https" if has_tls_files or has_tls_endpoint else "http"
        self._tls_files = tls_files
        self._ssl_context = self._create_ssl_context()
        self.addresses = [self._check_endpoint(position, text) for position, text in enumerate(endpoints, 1)]

    def get_ssl_context(self) -> ssl.SSLContext | None:
        # gevent replaces the class, and cannot use an earlier context. With --preload, Gunicorn does so after the fork.
        if self._ssl_context is not None and not isinstance(self._ssl_context, ssl.SSLContext):
            self._ssl_context = self._create_ssl_context()
        return self._ssl_context

    def get_token(self) -> str | None:
        if self._token is None:
            return None
        token = self._token() if callable(self._token) else self._token
        if not isinstance(token, str) or not TOKEN.fullmatch(token.strip()):
            raise ValueError("Invalid token. Use one line of ASCII characters, or a function that returns one.")
        return token.strip()

    def allows(self, address: str) -> bool:
        """Returns whether the client may connect to a configured or discovered address."""
        return self._token is None or self.scheme == "https" or self._allow_insecure_token or _is_loopback(address)

    def _create_ssl_context(self) -> ssl.SSLContext | None:
        return None if self.scheme == "http" else _load_certificates(*self._tls_files)

    def _check_endpoint(self, position: int, endpoint: str) -> str:
        address = parse_address(endpoint)
        if address is None:
            raise ValueError(f"Invalid connection_string. Endpoint {position} is malformed. {SYNTAX_ADVICE}")
        if not self.allows(address):
            raise ValueError(
                "Invalid connection_string. The token would be sent without TLS to an address other than loopback. "
                "Put https:// before the address, or pass allow_insecure_token=True."
            )
        return address


class TokenFile:
    """A token that another process replaces. No error quotes the path, which can be a token after a mistake."""

    def __init__(self, path: FilePath) -> None:
        if not isinstance(path, (str, os.PathLike)):
            check.fail(TypeError, "token_file", path, "a path")
        # Symbolic links stay unresolved, because Kubernetes replaces a token by changing one.
        self._path = pathlib.Path(path).absolute()
        self._token = self._read()

    def get_token(self) -> str:
        # The file can be missing or empty while it is being replaced.
        with contextlib.suppress(ValueError):
            self._token = self._read()
        return self._token

    def _read(self) -> str:
        try:
            data = self._path.read_bytes()
        except OSError as error:
            if error.errno is None:
                raise  # It comes from a signal handler.
            raise ValueError(f"Invalid token_file ({error.strerror}). Use the path of a readable file.") from None
        # Notepad and PowerShell can start a file with a byte order mark.
        is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        token = data.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace").strip()
        if not TOKEN.fullmatch(token):
            raise ValueError("Invalid token_file. Use a file with one line of ASCII characters.")
        return token


def parse_address(endpoint: str) -> str | None:
    """Returns "host:port", or None if the endpoint is malformed."""
    match = ENDPOINT.fullmatch(endpoint)
    if match is None or not 0 < int(match["port"]) <= 65535:
        return None
    host = match["host"].lower()
    try:
        if host.startswith("["):
            ipaddress.IPv6Address(host[1:-1])
        else:
            host.encode("idna")
    except ValueError:
        return None
    return f"{host}:{int(match['port'])}"


def _load_certificates(ca: FilePath | None, certificate: FilePath | None, key: FilePath | None) -> ssl.SSLContext:
    if certificate is None and key is not None:
        raise ValueError("Invalid certificate_key, because certificate is missing. Pass both.")
    if ca is None and certificate is None:
        return ssl.create_default_context()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        if ca is None:
            context.load_default_certs()
        else:
            context.load_verify_locations(ca)
    except PEM_FILE_ERRORS as error:
        raise ValueError(f"Invalid ca_certificate. Use the path of a PEM file. {error}") from None
    try:
        if certificate is not None:
            context.load_cert_chain(certificate, key, password="")
    except PEM_FILE_ERRORS as error:
        raise ValueError(
            f"Invalid certificate or certificate_key. Use paths of unencrypted PEM files. {error}"
        ) from None
    return context


def _parse_connection_string(text: object) -> tuple[list[str], str | None]:
    """Returns the endpoints and the token."""
    if not isinstance(text, str):
        raise TypeError(f"Invalid connection_string of type {type(text).__name__}. {SYNTAX_ADVICE}")
    values: dict[str, str] = {}
    for position, part in enumerate(_split(text, ";"), 1):
        name, value = part.split("=", 1) if "=" in part else ("endpoints", part)
        name = name.strip().lower()
        if name not in ("endpoints", "token") or name in values:
            raise ValueError(f"Invalid connection_string. Setting {position} is unknown or repeated. {SYNTAX_ADVICE}")
        values[name] = value.strip()

    endpoints = _split(values.get("endpoints", ""), ",")
    if not endpoints:
        raise ValueError(f"Invalid connection_string. It has no endpoints. {SYNTAX_ADVICE}")
    return endpoints, values.get("token") or None


def _split(text: str, separator: str) -> list[str]:
    return [part.strip() for part in text.split(separator) if part.strip()]


def _is_loopback(address: str) -> bool:
    host = address.rpartition(":")[0].strip("[]")
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        # Other names do not count, because they can resolve to another machine at any time.
        return host == "localhost"
