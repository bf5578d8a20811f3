"""An embedded node without peers grants nothing that another one has granted."""

import sys

import pytest
from harness import PATIENCE

from project import line_with

PYTHON = """
import signal, sys
from contextlib import suppress
from turnstile import Connection, NotNow, RateLimit, Turnstile

client = Turnstile.embedded()
mail = Connection("mail", "acme", rate_limit=RateLimit(3, 86400))
granted = 0
with suppress(NotNow):
    for _ in range(2):
        granted += client.throttle(mail, lambda: 1, max_wait=60)
print("granted", granted, flush=True)
if sys.argv[1:]:
    signal.pause()
"""
NODE = """
const { Turnstile } = require("@turnstile/client");
const rateLimit = { requestCount: 3, windowSeconds: 86400 };
const mail = { platform: "mail", connection: "acme", rateLimit };

Turnstile.embedded().then(async (client) => {
  const calls = [1, 2].map(() => client.throttle(mail, () => 1, { maxWaitSeconds: 60 }));
  const ends = await Promise.allSettled(calls);
  console.log("granted", ends.filter((end) => end.value).length);
  if (process.argv[1]) setInterval(() => {}, 1000);
});
"""
pytestmark = pytest.mark.parametrize(
    "program", [(sys.executable, "-c", PYTHON), ("node", "-e", NODE)], ids=["python", "node"]
)


@pytest.fixture(autouse=True)
def installed(project):
    project.variables["HOME"] = str(project.folder)
    project.install()


def test_a_later_run_has_the_charges_of_an_earlier_one(project, program):
    runs = [project.run(*program) for _ in range(3)]
    assert [run.split("granted ")[1][0] for run in runs] == ["2", "1", "0"]


def test_a_second_program_is_refused_with_the_remedy(project, program):
    with project.start(*program, "stay") as first:
        line_with(first, "granted")
        with project.start(*program) as second:
            output = second.communicate(timeout=PATIENCE)[0]
        assert second.returncode != 0
        assert "use Turnstile.local() in both" in output
        first.terminate()
        first.communicate(timeout=PATIENCE)
