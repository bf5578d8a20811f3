"""The load for which the program of a release is optimised."""

import json
import subprocess

from harness import BINARY, ROOT, NodeProcess


def test_the_training_reaches_scopes_and_the_gateway():
    with NodeProcess(["--memory"]) as node:

        def run(*arguments):
            return json.loads(
                subprocess.check_output([BINARY, *arguments, "--node", node.address, "--json"])
            )

        # Only the gateway calls the second one. A long window keeps the calls in sight.
        accounts = [("load/scoped", "--scope", "all"), ("load/http",)]
        for account in accounts:
            run("limits", "set", *account, "--limit", "1000000/1h", "--replace-all")
        training = ROOT / "deploy/packages/training.sh"
        subprocess.run([training, BINARY, node.address, "1"], check=True)
        for account in accounts:
            assert run("connections", "show", *account)["limits"][0]["used"] > 0
