"""What a release has stored opens whole, and what cannot be opened is refused unchanged."""

from __future__ import annotations

import itertools
import os
import shutil
import struct
import subprocess
import zlib

import pytest
from harness import wait_until

from fleet import DAILY, may_starve, save_snapshots
from nodes import Processes, files_in, newest_level, run, version_of
from releases import FORMAT_3, LEVEL_1, PREVIOUS, RELEASES, TODAY, each_release
from stored import Stored, avoid_end_of_period, expectations, verify

ARCHIVES = [(release, name) for release in RELEASES for name in expectations(release)["archives"]]
EXPORTS = [(it, name) for it in RELEASES for name in expectations(it).get("exports", {})]

LOWEST_SERVING_LEVEL = 12

MIGRATED = "migrated the data directory"

needs_strace = pytest.mark.skipif(not shutil.which("strace"), reason="strace is not installed")


def strace(call, action):
    """A command that runs another one, and tampers with a system call of its threads."""
    return [
        "strace",
        "-D",
        "-fqq",
        "-o",
        os.devnull,
        f"-etrace={call}",
        f"-einject={call}:{action}",
    ]


@pytest.mark.parametrize(("release", "archive"), ARCHIVES, ids=str)
@may_starve
def test_a_stored_directory_shows_everything_also_after_a_second_start(release, archive, tmp_path):
    stored = Stored(release, archive, tmp_path)
    with Processes() as processes:
        nodes = stored.start(processes)
        stored.verify(nodes)
        assert {node.output.count(MIGRATED) for node in nodes} == {int(release == FORMAT_3)}
    with Processes() as processes:
        nodes = stored.start(processes)
        stored.verify(nodes)
        stored.verify(nodes, "changes")
        assert not any(MIGRATED in node.output for node in nodes)


@pytest.mark.parametrize(
    ("release", "missing"),
    [
        # The short test leaves out another replica for each release.
        pytest.param(release, missing, marks=() if missing == number % 3 else pytest.mark.long)
        for number, release in enumerate(RELEASES)
        for missing in range(3)
    ],
    ids=str,
)
@may_starve
def test_a_stored_cluster_serves_without_one_replica_which_joins_later(
    release, missing, tmp_path, processes
):
    stored = Stored(release, "cluster.tar.gz", tmp_path)
    late = stored.directories[missing]
    present = [directory for directory in stored.directories if directory != late]
    nodes = [stored.start_in(directory, processes) for directory in present]
    stored.verify(nodes, directories=present)
    request = {"platform": "upgraded", "connection": "daily", "rateLimits": DAILY}
    for node in nodes:
        assert node.request("POST", "/v1/try", request)[0] == 200
        assert node.cluster()["level"] >= LOWEST_SERVING_LEVEL

    joined = stored.start_in(late, processes).ready()
    applied = nodes[0].cluster()["appliedIndex"]
    wait_until(lambda: joined.cluster()["appliedIndex"] >= applied, what="the late replica's log")
    assert joined.cluster()["level"] >= LOWEST_SERVING_LEVEL

    # From here on, nothing is committed without the late replica.
    nodes[0].kill()
    nodes[0], present[0] = joined, late
    stored.verify(nodes, directories=present)
    stored.verify(nodes, "changes", present)
    assert [node.request("POST", "/v1/try", request)[0] for node in nodes] == [429, 429]


@pytest.mark.parametrize(
    ("release", "archive"),
    [
        # The nodes take up to 45 s to forget a declaration.
        pytest.param(
            release,
            name,
            marks=()
            if (release, name) == (PREVIOUS, "single-snapshot.tar.gz")
            else pytest.mark.long,
        )
        for release, name in ARCHIVES
        if expectations(release)["archives"][name].get("undeclared")
    ],
    ids=str,
)
def test_what_a_stored_settings_file_declared_ends_with_its_entry(
    release, archive, tmp_path, processes
):
    stored = Stored(release, archive, tmp_path)
    (tmp_path / "empty.toml").write_text("# Nothing is declared.\n")
    stored.flags += ["--config", tmp_path / "empty.toml"]
    stored.verify(stored.start(processes), "undeclared")


@pytest.mark.parametrize(("release", "name"), EXPORTS, ids=str)
@pytest.mark.fixed_deadlines
def test_an_export_is_imported_whole(release, name, processes):
    avoid_end_of_period()
    flags = ["--memory", "--cold-start-hold", "0s", *expectations(release)["flags"]]
    node = processes.node(TODAY, *flags).ready()
    imported = run(TODAY, "import", release.stored / name, "--node", node.address)
    assert imported.returncode == 0, imported.stderr
    for check in expectations(release)["exports"][name]:
        verify(node, check)


@pytest.mark.parametrize("archive", ["single-snapshot.tar.gz", "quotas.tar.gz"])
@pytest.mark.parametrize(
    "rolls_back", [False, pytest.param(True, marks=pytest.mark.released_binary)]
)
def test_a_directory_of_the_previous_release_stays_whole_at_todays_level(
    rolls_back, archive, tmp_path
):
    stored = Stored(PREVIOUS, archive, tmp_path)
    with Processes() as processes:
        [node] = stored.start(processes)
        save_snapshots(node.ready(), *stored.directories)
        assert node.request("DELETE", "/v1/upstreams/long")[0] in {200, 204}
        node.stop()
    with Processes() as processes:
        if rolls_back and newest_level(PREVIOUS.program) < newest_level(TODAY):
            assert "start that release" in refusal(stored, processes, PREVIOUS.program)
        elif rolls_back:
            [node] = stored.start(processes, PREVIOUS.program)
            stored.verify([node])
            node.stop()
        nodes = stored.start(processes)
        stored.verify(nodes)
        stored.verify(nodes, "changes")


@needs_strace
@pytest.mark.parametrize(
    "call",
    [
        # A migration takes effect with one of its renames.
        "rename",
        *(
            pytest.param(call, marks=pytest.mark.long)
            for call in ("mkdir", "write", "fsync", "fdatasync", "unlink", "rmdir")
        ),
    ],
)
def test_a_kill_at_any_step_of_a_migration_loses_nothing(call, tmp_path):
    # Some processors have only the calls that end in "at".
    calls = {"mkdir": "?mkdir,mkdirat", "rename": "?rename,renameat", "unlink": "?unlink,unlinkat"}
    calls["rmdir"] = "?rmdir,unlinkat"
    for number in itertools.count(1):
        stored = Stored(FORMAT_3, "single-snapshot.tar.gz", tmp_path / str(number))
        with Processes() as processes:
            prefix = strace(calls.get(call, call), f"signal=KILL:when={number}")
            [killed] = stored.start(processes, prefix=prefix)
            killed.ready_or_ended()
            if MIGRATED in killed.output:
                assert number > 1, f"a migration makes no call of {call}"
                return
        with Processes() as processes:
            nodes = stored.start(processes)
            stored.verify(nodes)
            stored.verify(nodes, "changes")
        assert not (stored.directories[0] / "migration").exists()


@needs_strace
def test_a_full_disk_leaves_the_directory_unchanged(tmp_path, processes):
    stored = Stored(FORMAT_3, "single-snapshot.tar.gz", tmp_path)
    before = files_in(tmp_path)
    [node] = stored.start(processes, prefix=strace("fdatasync", "error=ENOSPC"))
    assert "No space left on device" in node.refused()
    assert files_in(tmp_path) == before


def refusal(stored, processes, program=TODAY, **options):
    """What a node prints when it refuses the only directory, which it must leave unchanged."""
    [directory] = stored.directories
    before = files_in(directory)
    [node] = stored.start(processes, program, **options)
    output = node.refused()
    assert files_in(directory) == before
    return output


def upgraded(archive, home, release=LEVEL_1):
    """Stored directories that today's program has used."""
    stored = Stored(release, archive, home)
    with Processes() as processes:
        [node] = stored.start(processes)
        node.ready()
        wait_until((stored.directories[0] / "format").exists, what="the raised level")
        node.stop()
        assert ("raised the ledger's level" if release == LEVEL_1 else MIGRATED) in node.output
    return stored


def test_a_directory_of_a_newer_release_is_refused_with_that_release(tmp_path, processes):
    stored = upgraded("single-log.tar.gz", tmp_path)
    path = stored.directories[0] / "format"
    version = version_of(TODAY)
    path.write_text("format 200\nrelease 31.4.0\nsomething new\n")
    (stored.directories[0] / "vote.tmp").write_text("only that release knows what this is")
    output = refusal(stored, processes)
    assert output.count(f"needs release 31.4.0 or later, but this is release {version}") == 1


@pytest.mark.parametrize(
    ("version", "remedy"), [(5, "start the program that wrote it"), (200, "start a newer release")]
)
def test_a_directory_of_an_unknown_format_is_refused(version, remedy, tmp_path, processes):
    stored = Stored(LEVEL_1, "single-log.tar.gz", tmp_path)
    path = stored.directories[0] / "identity"
    file = bytearray(path.read_bytes())
    file[24] = version
    struct.pack_into("<I", file, 12, zlib.crc32(file[:12] + file[16:]))
    path.write_bytes(file)
    output = refusal(stored, processes)
    assert output.count(f"has format {version}, which release") == 1
    assert remedy in output


@pytest.mark.parametrize("name", ["identity", "vote", "purged", "snapshot", "log-*.wal"])
@pytest.mark.parametrize("is_reversed", [False, True])
def test_a_directory_with_files_of_two_formats_is_refused(name, is_reversed, tmp_path, processes):
    old = Stored(FORMAT_3, "single-snapshot.tar.gz", tmp_path / "old")
    today = upgraded("single-snapshot.tar.gz", tmp_path / "today", FORMAT_3)
    source, stored = (today, old) if is_reversed else (old, today)
    for path in stored.directories[0].glob(name):
        path.unlink()
    for path in source.directories[0].glob(name):
        shutil.copy(path, stored.directories[0])
    output = refusal(stored, processes)
    assert "restore one whole backup into an empty directory" in output


def test_files_that_no_migration_has_left_are_not_moved_into_place(tmp_path, processes):
    stored = Stored(LEVEL_1, "single-snapshot.tar.gz", tmp_path)
    other = upgraded("single-log.tar.gz", tmp_path / "other", FORMAT_3)
    shutil.copytree(other.directories[0], stored.directories[0] / "migration")
    assert "only partly migrated" in refusal(stored, processes)


@each_release
def test_a_read_only_directory_is_refused(release, tmp_path, processes):
    stored = Stored(release, "single-log.tar.gz", tmp_path)
    script = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", script, stored.directories[0]]
    if subprocess.run([*prefix, "true"], check=False, capture_output=True).returncode:
        pytest.skip("this process cannot mount in a namespace of its own")
    output = refusal(stored, processes, prefix=prefix)
    assert output.count("Read-only file system") == 1
    assert "mount it writable" in output


def test_a_recovery_migrates_a_directory_only_with_yes(tmp_path, processes):
    stored = Stored(FORMAT_3, "cluster.tar.gz", tmp_path)
    command = [TODAY, "force-new-cluster", "--data", stored.directories[0]]
    before = files_in(tmp_path)
    assert "Nothing was changed" in run(*command).stdout
    assert files_in(tmp_path) == before
    assert run(*command, "--yes").returncode == 0
    node = processes.node(TODAY, "--data", stored.directories[0]).ready()
    assert node.request("GET", "/v1/connections/log/paused")[1]["isPaused"]


def test_the_directory_of_another_node_is_not_migrated(tmp_path, processes):
    stored = Stored(FORMAT_3, "single-log.tar.gz", tmp_path)
    stored.flags += ["--expected-node", "0123456789abcdef"]
    assert "not to node 0123456789abcdef" in refusal(stored, processes)
