"""The session registry of a process, without nodes."""

from __future__ import annotations

import errno
import socket
import threading
from collections.abc import Iterator

import pytest
from harness import PATIENCE, free_addresses

from turnstile import Unavailable, _process
from turnstile._process import SessionHandle
from turnstile._sessions.session import Session
from turnstile._wire.pending import UnaryCall


@pytest.fixture(autouse=True)
def own_registry(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Gives each test its own registry."""
    monkeypatch.setattr(_process, "_registry", _process._SessionRegistry())
    yield
    _process._close_all()


UNUSED = free_addresses(1)


def nowhere() -> SessionHandle:
    return SessionHandle(UNUSED)


def break_down(session: Session) -> None:
    """Ends the session's thread with an unexpected error."""
    session._post(lambda: 1 // 0)  # type: ignore[arg-type]
    session._thread.join(PATIENCE)
    assert not session._thread.is_alive()


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_failed_session_is_replaced() -> None:
    handle, other, late = nowhere(), nowhere(), nowhere()
    former = handle.sessions.first
    assert other.sessions.first is former
    break_down(former)
    session = handle.sessions.first
    assert session is not former
    assert session._thread.is_alive()
    assert late.sessions.first is session
    # `other` has not used the new session, but counts as its user.
    handle.close()
    late.close()
    assert session._thread.is_alive()
    other.close()
    assert not session._thread.is_alive()


def test_a_client_can_be_closed_after_all_sessions_were_closed() -> None:
    handle = nowhere()
    session = handle.sessions.first
    _process._close_all()
    handle.close()
    assert not session._thread.is_alive()


def test_calls_in_a_closed_session_fail() -> None:
    handle = nowhere()
    session = handle.sessions.first
    handle.close()
    assert session.call(UnaryCall("GiveBack", b"", 0)).exception(PATIENCE) is not None


def test_a_session_that_could_not_start_is_tried_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    handle = nowhere()

    def refuse_thread(_: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    def refuse_socket() -> None:
        raise OSError(errno.EMFILE, "too many open files")

    for owner, name, refuse in (
        (threading.Thread, "start", refuse_thread),
        (socket, "socketpair", refuse_socket),
    ):
        with monkeypatch.context() as refusing:
            refusing.setattr(owner, name, refuse)
            with pytest.raises(Unavailable, match="can't start a session"):
                _ = handle.sessions.first
    assert handle.sessions.first._thread.is_alive()
