"""The nodes of one case. Each listens on a port of its own, and has a behaviour."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from google.protobuf.message import DecodeError
from google.rpc import code_pb2
from harness import undisturbed_listener
from turnstile.v1 import throttle_pb2 as v1

import messages
import unary
from journal import CaseFailed, Journal
from session import Records, Session
from transport import Peer, Stream

REFUSALS = {
    "draining": {"code": "UNAVAILABLE", "reason": "DRAINING"},
    "refusing": {"code": "UNAUTHENTICATED", "reason": "UNKNOWN_TOKEN", "message": "unknown token"},
    "forbidding": {"code": "PERMISSION_DENIED"},
    "unimplemented": {"code": "UNIMPLEMENTED"},
}
ENDINGS = {f"ending_{name.lower()}": code for name, code in code_pb2.Code.items()}
PAGES = {
    "http_200": ("200", "text/html"),
    "http_404": ("404", "application/grpc"),
    "http_502": ("502", "text/html"),
    "http_503": ("503", "text/html"),
}
BREAKING = {"resetting", "leaving", *ENDINGS}
"""These accept a session, and break it at its first message."""
SERVING = {"serving", "nameless", "misnamed", "proxied"}
BEHAVIOURS = {*SERVING, "down", "silent", "stalling", "web", *REFUSALS, *PAGES, *BREAKING}
HEARTBEATS = ("turnstile-heartbeats", "true")
WEB_RESPONSE = b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


class Cluster:
    def __init__(self, behaviours: list[str], max_streams: int, journal: Journal) -> None:
        self.records = Records(journal, len(behaviours))
        self.nodes = [Node(self, number + 1, max_streams) for number in range(len(behaviours))]
        self.unassigned = list(behaviours)
        """A client may begin with any node, so nodes get these in the order of first contact."""
        self.sessions_opened = 0

    async def listen(self) -> list[str]:
        return [await node.listen() for node in self.nodes]

    @property
    def can_serve(self) -> bool:
        return not SERVING.isdisjoint([*self.unassigned, *(node.behaviour for node in self.nodes)])

    def node_of(self, session: Session) -> Node:
        return self.nodes[session.node_id - 1]

    def close(self) -> None:
        for node in self.nodes:
            node.close()


class Node:
    def __init__(self, cluster: Cluster, node_id: int, max_streams: int) -> None:
        self.id, self.max_streams = node_id, max_streams
        self.behaviour: str | None = None
        self._cluster, self._records = cluster, cluster.records
        self._peers: list[Peer] = []
        self._sessions: dict[Stream, Session] = {}

    async def listen(self) -> str:
        loop = asyncio.get_running_loop()
        self._server = await loop.create_server(lambda: Peer(self), sock=undisturbed_listener())
        return f"127.0.0.1:{self._server.sockets[0].getsockname()[1]}"

    def become(self, behaviour: str) -> None:
        """Changes the behaviour. Connections are frozen by `silent`, and otherwise reset."""
        self.behaviour = behaviour
        for peer in self._peers:
            if behaviour == "silent":
                peer.freeze()
            else:
                peer.reset()

    def close(self) -> None:
        self.become("down")
        self._server.close()

    def on_connection(self, peer: Peer) -> None:
        self.behaviour = self.behaviour or self._cluster.unassigned.pop(0)
        self._peers = [*(each for each in self._peers if not each.transport.is_closing()), peer]
        if self.behaviour == "down":
            peer.reset()
        elif self.behaviour == "web":
            peer.transport.write(WEB_RESPONSE)
            with suppress(OSError):
                peer.transport.write_eof()
        elif self.behaviour != "silent":
            peer.start()

    def on_stream(self, stream: Stream) -> None:
        self._cluster.sessions_opened += stream.method == "Session"
        self._records.journal.note(f"client: calls {stream.method} at node {self.id}")
        if self.behaviour in REFUSALS:
            failed = messages.failure(REFUSALS[self.behaviour])
            stream.finish(failed.code, failed.message, failed.status_details)
        elif self.behaviour in PAGES:
            stream.answer_without_status(*PAGES[self.behaviour])
        elif self.behaviour in BREAKING:
            stream.accept(("turnstile-node", f"{self.id:016x}"))
        elif self.behaviour in SERVING and stream.method == "Session":
            session = self._sessions[stream] = Session(stream, self.id, self._records)
            self._records.sessions.append(session)
            name = "not-a-number" if self.behaviour == "misnamed" else f"{self.id:016x}"
            headers = [] if self.behaviour == "nameless" else [("turnstile-node", name)]
            if self.behaviour == "proxied" and HEARTBEATS in stream.headers.items():
                headers.append(HEARTBEATS)
            if self._records.max_requests:
                headers.append(("turnstile-max-requests", str(self._records.max_requests)))
            stream.accept(*headers)

    def on_message(self, stream: Stream, message: bytes) -> None:
        try:
            if stream in self._sessions:
                self._sessions[stream].on_message(v1.SessionRequest.FromString(message))
            elif self.behaviour in SERVING:
                unary.on_call(self._records, self.id, stream, message)
            elif self.behaviour in ENDINGS:
                stream.finish(ENDINGS[self.behaviour], "ended by the case")
            elif self.behaviour == "resetting":
                stream.reset()
            elif self.behaviour == "leaving":
                stream.peer.go_away()
        except DecodeError:
            self._records.journal.fail(f"a malformed message in {stream.method}: {message.hex()}")
        except CaseFailed as violation:
            self._records.journal.fail(str(violation))
        self._records.journal.wake()

    def on_half_close(self, stream: Stream) -> None:
        if stream in self._sessions:
            self._sessions[stream].on_half_close()
            self._records.journal.note(f"client: closes its session at node {self.id}")

    def on_lost(self, stream: Stream) -> None:
        if stream in self._sessions:
            self._sessions.pop(stream).on_lost()
            self._records.journal.note(f"the session at node {self.id} is lost")
