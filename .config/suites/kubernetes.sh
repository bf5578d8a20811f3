# shellcheck shell=bash disable=SC2034
# The charts, the overlays and the image, and fleets with a real API server.

SHORT_PARTS="manifests fleets"
LONG_PARTS="manifests fleets soak"
BUDGET=22

export WITH_KUBERNETES=1
PATH=$PYTHON_TOOLS:$TOOLS/prometheus/usr/bin:$TOOLS/kubernetes/bin:$PATH

prepare() {
    need_binary
    need python prometheus kubernetes
}

part_manifests() {
    if is_long; then
        pytest_in tests/deployment/deploy
    else
        pytest_in tests/deployment/deploy \
            -k "not test_api_server.py or an_own_deployment or helm_installs"
    fi
}

part_fleets() {
    if is_long; then
        pytest_in tests/deployment/kubernetes -n 6
    else
        pytest_in tests/deployment/kubernetes -n 4 -k "not (force or replaced)" \
            test_{days,embedded,peer_key,stopping,targets}.py
    fi
}

part_soak() {
    TURNSTILE_TEST_SECONDS=${DURATION:-} pytest_in tests/deployment/kubernetes -m timed soak
}

round() {
    pytest_in tests/deployment/kubernetes -n 4 --draw 4 test_{days,targets}.py
}
