"""Answers each DNS query for an IPv4 address with the addresses in its arguments.

It needs a network namespace of its own, whose loopback interface it switches on.
"""

import fcntl
import signal
import socket
import struct
import sys

from harness.name_server import name_server

SET_INTERFACE_FLAGS, UP = 0x8914, 1

with socket.socket(type=socket.SOCK_DGRAM) as control:
    fcntl.ioctl(control, SET_INTERFACE_FLAGS, struct.pack("16sH22x", b"lo", UP))
# Not 127.0.0.1, which a resolver also tries if it has not read resolv.conf.
with name_server(lambda: sys.argv[1:], ttl=1, listen=("127.0.0.53", 53)):
    print("ready", flush=True)
    signal.pause()
