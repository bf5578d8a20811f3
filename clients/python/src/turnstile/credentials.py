"""How a client identifies itself to nodes, and recognises them."""

from __future__ import annotations

import os
import ssl
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from ._base import spelling
from .errors import InvalidInput


@dataclass(frozen=True, slots=True)
class Credentials:
    """What a client shows to nodes that serve only known callers.

    The files are in PEM format. They are read again for each connection, so they may be replaced.
    """

    token: str | None = field(default=None, repr=False)
    """The token of this caller."""
    tls_ca: str | os.PathLike[str] | None = None
    """File with the CA of the nodes; by default those of the system."""
    tls_cert: str | os.PathLike[str] | None = None
    """File with the certificate of this caller."""
    tls_key: str | os.PathLike[str] | None = None
    """File with its private key; by default it is in ``tls_cert``."""

    def __post_init__(self) -> None:
        if self.token is not None and not (self.token.isascii() and self.token.isprintable()):
            raise InvalidInput("token", "has characters that no token has")

    @classmethod
    def from_environment(cls) -> Credentials:
        """Those in the variables ``TURNSTILE_TOKEN``, ``TURNSTILE_TLS_CA``, ``TURNSTILE_TLS_CERT``
        and ``TURNSTILE_TLS_KEY``, which clients use by default.
        """
        names = ("TOKEN", "TLS_CA", "TLS_CERT", "TLS_KEY")
        return cls(*(spelling.variable(f"TURNSTILE_{name}") for name in names))


def check_credentials(credentials: Credentials | None, nodes: Sequence[str]) -> Credentials:
    """The credentials, or those of the environment.

    Raises :class:`~turnstile.InvalidInput` if a file that the nodes need can't be used.
    """
    credentials = Credentials.from_environment() if credentials is None else credentials
    if any(has_tls(node) for node in nodes):
        try:
            tls_context(credentials)
        except OSError as error:
            raise InvalidInput("credentials", f"can't be used: {error}") from error
    return credentials


def has_tls(node: str) -> bool:
    """Whether the node at this address uses TLS."""
    return node.startswith("https://")


def headers(credentials: Credentials) -> dict[str, str]:
    """The header with the token, if there is one."""
    token = credentials.token
    return {"authorization": f"Bearer {token}"} if token else {}


def tls_context(credentials: Credentials) -> ssl.SSLContext:
    """The context for nodes with TLS.

    Raises ``OSError`` if a file can't be used.
    """
    with _loading("tls_ca"):
        ca = spelling.path(credentials.tls_ca) if credentials.tls_ca else None
        context = ssl.create_default_context(cafile=ca)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if credentials.tls_cert is not None:
        with _loading("tls_cert" if credentials.tls_key is None else "tls_cert or tls_key"):
            key = None if credentials.tls_key is None else spelling.path(credentials.tls_key)
            context.load_cert_chain(spelling.path(credentials.tls_cert), key, _no_password)
    return context


@contextmanager
def _loading(fields: str) -> Iterator[None]:
    """Names the fields in errors, but not their values, which may be keys in place of paths."""
    try:
        yield
    except ssl.SSLError as error:
        rule = (
            "files must be in PEM format with their line ends and without indentation, and in "
            "UTF-8, not UTF-16"
        )
        # The type stays, because it makes the failure a fault instead of an outage.
        raise ssl.SSLError(error.errno, f"{fields}: {error}; {rule}") from error
    except OSError as error:
        raise OSError(f"{fields}: {error}") from error


def _no_password() -> str:
    """OpenSSL would ask for it on the terminal, at each connection."""
    raise OSError("the key is encrypted: decrypt it, such as by openssl pkey")
