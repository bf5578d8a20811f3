"""Compares the clients with those of another checkout, in turns at one node.

Usage: ``TURNSTILE_BIN=BINARY python compare.py CHECKOUT [CASE...]``. Both checkouts need
``npm run build``.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from statistics import median

import turnstile.dev

HERE = Path(__file__).resolve().parent
ROUNDS = 101
"""A single pair differs by about 25 %, so fewer pairs cannot show a change of a few percent."""
CASES = ["python serial", "python threads", "python asyncio", "node serial", "node concurrent"]


def measure(checkout: Path, case: str, address: str) -> list[float]:
    """Returns the seconds and the CPU seconds of a case."""
    language, mode = case.split()
    command = [sys.executable, "calls.py"] if language == "python" else ["node", "calls.mjs"]
    variables = {"TURNSTILE_NODES": address, "PYTHONPATH": str(checkout / "clients/python/src")}
    output = subprocess.check_output(
        [*command, mode, checkout], cwd=HERE, env=os.environ | variables
    )
    return list(json.loads(output))


def main() -> None:
    own, other = HERE.parents[1], Path(sys.argv[1]).resolve()
    print(f"this checkout / the other one: median and range of {ROUNDS} pairs")
    with turnstile.dev.node() as node:
        for case in sys.argv[2:] or CASES:
            ratios = []
            for number in range(ROUNDS):
                order = [own, other] if number % 2 else [other, own]
                found = {checkout: measure(checkout, case, node.nodes[0]) for checkout in order}
                ratios.append([a / b for a, b in zip(found[own], found[other], strict=True)])
            time, cpu = (
                f"{median(it):.2f} ({min(it):.2f} to {max(it):.2f})"
                for it in zip(*ratios, strict=True)
            )
            print(f"{case:16} time {time}  CPU time {cpu}", flush=True)


if __name__ == "__main__":
    main()
