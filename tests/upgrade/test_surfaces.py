"""Today's program has the routes, commands, settings, JSON fields and metrics of every release."""

import re
from fnmatch import fnmatchcase

import pytest

from releases import FORMER, RELEASES, TODAY
from surface import arguments, facts, record, scenario
from surface.program import Program

PROGRAM = Program(TODAY)

# What cannot hold beside the meaning that a later release gave to the same name, as patterns for
# section, subject and fact. docs/operations/upgrading.md has a row for each.
EXCEPTIONS = {
    "ed96f4a": [
        ("openapi", "GET /v1/cluster", "200.role=spare"),
        ("output", "limits list --json", ".*"),
        ("output", "status --json", ".nodes[[]].role=leader"),
        ("output", "top --once --json*", ".nodes[[]].role=leader"),
        # The demo started it for itself, and sent it orders in a private format.
        ("commands", "turnstile worker", "*"),
    ],
}

each_release = pytest.mark.parametrize("release", RELEASES, ids=str)


@pytest.fixture(scope="module")
def played(tmp_path_factory):
    folder = tmp_path_factory.mktemp("today")
    with scenario.played(PROGRAM, PROGRAM, folder, FORMER.stored / "history.jsonl") as played:
        served = record.served(played)
    return played, served


@pytest.fixture(scope="module")
def demos(tmp_path_factory):
    return scenario.demos(PROGRAM, tmp_path_factory.mktemp("demos"))


def assert_kept(release, section, today):
    recorded = record.read(release)[section]
    assert recorded
    missing = facts.missing(recorded, today)
    for known, subject, fact in EXCEPTIONS.get(release.commit, []):
        if known == section:
            missing = [
                (one, lacks)
                for one, lacks in missing
                if not (fnmatchcase(one, subject) and fnmatchcase(lacks, fact))
            ]
    assert not missing, f"{release} had these, so add deprecated aliases:\n" + "\n".join(
        f"  {subject}: {fact}" for subject, fact in missing
    )


@each_release
@pytest.mark.parametrize("section", ["openapi", "http", "metrics", "output"])
def test_a_cluster_shows_everything_that_a_release_showed(release, section, played):
    assert_kept(release, section, played[1][section])


@each_release
def test_the_demo_prints_every_field_of_a_release(release, demos):
    assert_kept(release, "demo", demos.output)


@each_release
def test_every_command_and_flag_of_a_release_is_accepted(release):
    recorded = record.read(release)["commands"]
    assert_kept(release, "commands", arguments.accepted_commands(PROGRAM, recorded))


@each_release
def test_every_setting_of_a_release_works_in_every_source(release, tmp_path):
    recorded = record.read(release)["settings"]
    assert all({"file", "environment", "flag"} < sources for sources in recorded.values())
    assert_kept(release, "settings", arguments.accepted_settings(PROGRAM, recorded, tmp_path))


@each_release
def test_the_settings_file_of_a_release_is_valid(release):
    run = PROGRAM.run("config", "check", "--config", release.stored / "turnstile.toml")
    assert (run.returncode, run.stdout) == (0, "ok\n"), run.stderr


@each_release
def test_the_history_of_a_release_passes_the_check(release):
    run = PROGRAM.run("check", release.stored / "history.jsonl")
    assert run.returncode == 0, run.stdout + run.stderr


@each_release
def test_the_alerts_of_a_release_use_metrics_that_exist(release, played):
    rules = (release.source / "deploy/alerts.yml").read_text()
    used = {name.removesuffix("_bucket") for name in re.findall(r"turnstile_\w+", rules)}
    assert len(used) > 5
    assert used <= played[1]["metrics"].keys()


def test_the_scenario_has_a_step_for_every_route_and_json_command(played, demos):
    """Otherwise the record of the next release would not protect them."""
    steps, served = played
    called = [step.partition("?")[0].split()[:2] for step in steps.http]
    for operation in served["openapi"].keys() - {"problem"}:
        method, path = operation.split()
        pattern = re.sub(r"\{\w+\}", "[^/]+", path)
        assert any(used == method and re.fullmatch(pattern, to) for used, to in called), operation
    printed = [f"turnstile {step} " for step in [*steps.printed, *demos.printed]]
    for command, page in arguments.help_pages(PROGRAM).items():
        if "--json" in arguments.listed_flags(page):
            assert any(step.startswith(f"{command} ") for step in printed), command


@pytest.mark.parametrize("former", ["nodes", "commands"])
def test_commands_work_with_nodes_of_the_other_release(former, tmp_path):
    """During a rolling upgrade, an operator has either program and meets both kinds of node."""
    programs = [PROGRAM, Program(FORMER.program)]
    cli, server = programs if former == "nodes" else reversed(programs)
    with scenario.played(cli, server, tmp_path, FORMER.stored / "history.jsonl") as played:
        assert_kept(FORMER, "output", played.output)


def test_former_fields_have_the_values_of_their_successors(played, demos):
    printed = {**played[0].printed, **demos.printed}

    def assert_same(found, **successors):
        for former, current in successors.items():
            assert found[former] == found[current], former

    def of(start):
        return next(value for step, value in printed.items() if step.startswith(start))

    for grant in (printed["POST /v1/acquire"], of("acquire "), of("try ")):
        assert_same(grant, release="grantNumber", tenure="ownerGeneration")
    assert printed["POST /v1/reconcile"]["owed"]["tokens"] == 15
    assert_same(printed["GET /v1/connections/p/busy"], rule="policy")
    assert_same(printed["GET /v1/cluster"], connections="activeKeys", spares="learners")
    assert_same(of("owner p busy"), peer_address="peerAddress")
    assert_same(of("load "), left="cancelled")
    assert_same(of("check "), waste_percent="wastePercent", over_the_limit="overTheLimit")
    assert_same(of("status --json")["clusters"][0], id="cluster", newest_level="newestLevel")
    for node in of("status --json")["nodes"]:
        assert_same(node, is_leader="isLeader", applied_index="appliedIndex")
        assert_same(node, last_log_index="lastLogIndex", since_quorum_seconds="sinceQuorumSeconds")
    assert [top["unreachable"] for step, top in printed.items() if step.startswith("top")] == [0, 1]
    limit = {"requestCount": 5, "windowSeconds": 3600}
    limit |= {"dimension": "units", "algorithm": "sliding_window"}
    policy = {"platform": "p", "connection": "idle", "rateLimits": [limit]}
    assert of("limits set") == {**policy, "hasReplaced": False}
    assert of("limits get") == policy
    demo = printed["demo --seconds 3 --json"]
    assert_same(demo, lost="unanswered", killed_node="killedNode", rejected_by_platform="refused")
    assert demo["all_promises_hold"] == (demo["verdict"] != "violated")
    waits = {str(one["niceness"]): one["waitSeconds"] for one in demo["byNiceness"]}
    assert demo["wait_p99_seconds"] == {key: wait["p99"] for key, wait in waits.items() if wait}
