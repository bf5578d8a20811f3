"""The rules for Prometheus."""

from programs import run


def test_each_alert_fires_and_is_silent_before() -> None:
    run("promtool", "check", "rules", "deploy/alerts.yml")
    run("promtool", "test", "rules", "tests/deploy/alerts_test.yml")
