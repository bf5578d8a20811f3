"""What all tests in Python share: the launcher of nodes, servers, polling and a pytest plugin.

The package needs only the standard library, and :mod:`harness.plugin` only pytest.
"""

from .cluster import Cluster
from .measurements import MEASUREMENTS
from .node import NodeProcess, labels, metric
from .polling import until, wait_until
from .ports import free_addresses, free_ports, undisturbed_listener
from .settings import BINARY, IS_LONG, PATIENCE, ROOT, SEED, environment

__all__ = [
    "BINARY",
    "IS_LONG",
    "MEASUREMENTS",
    "PATIENCE",
    "ROOT",
    "SEED",
    "Cluster",
    "NodeProcess",
    "environment",
    "free_addresses",
    "free_ports",
    "labels",
    "metric",
    "undisturbed_listener",
    "until",
    "wait_until",
]
