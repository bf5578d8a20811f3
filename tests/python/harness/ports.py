"""Ports that no other test takes, in any language."""

from __future__ import annotations

import random
import socket


def free_ports(count: int) -> list[int]:
    """Finds free ports below the range that systems use for port 0, so that they stay free until
    the test uses them. Each is returned only once, even among processes that run side by side.
    """
    ports: list[int] = []
    while len(ports) < count:
        port = random.SystemRandom().randrange(10_000, 32_768)
        with socket.socket(type=socket.SOCK_DGRAM) as claim:
            try:
                # The UDP port of the same number marks it as taken until this process ends.
                claim.bind(("127.0.0.1", port))
                socket.create_server(("127.0.0.1", port)).close()
            except OSError:
                continue
            claim.detach()
        ports.append(port)
    return ports


def free_addresses(count: int) -> list[str]:
    """Addresses on the loopback interface, with ports from :func:`free_ports`."""
    return [f"127.0.0.1:{port}" for port in free_ports(count)]
