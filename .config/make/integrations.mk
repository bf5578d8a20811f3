##@ Tests of integrations, packages, releases and manifests

RUN_CONNECTORS_WORKER = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" node $(CONNECTORS_WORKER)/build/scenario/main.js

.PHONY: test-connectors-worker
test-connectors-worker: test-clients-binary connectors-worker-build ## Run the short form of connectors-worker
	$(RUN_CONNECTORS_WORKER) short

PYTEST = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" $(PYTHON_TOOLS)/pytest
# Runs so many files side by side. The long forms measure, so they run one file at a time.
side_by_side = $(if $(TURNSTILE_TEST_LONG),,-n $(1) --dist loadfile)

.PHONY: test-harness
test-harness: clients/python/.venv/installed
	cd tests/python && $(PYTEST)

.PHONY: test-sdks
test-sdks: test-clients-binary sdks ## Test the gateway with the real clients of platforms (TURNSTILE_TEST_LONG=1)
	cd tests/sdks && $(PYTEST) $(call side_by_side,4)

.PHONY: test-frameworks
test-frameworks: test-clients-binary clients/python/.venv/installed typescript-client tests/frameworks/node_modules/installed ## Test the clients in Jest, Vitest, pytest and SDKs (TURNSTILE_TEST_LONG=1 adds Next.js and Bun)
	cd tests/frameworks && $(PYTEST) -n 4 -k "$(ONLY)"

PAGE_TESTS = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node $(TYPESCRIPT)/build/test/support/run.js

.PHONY: test-page
test-page: test-clients-binary tests/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Test the web UI in Chromium, with real nodes (TURNSTILE_TEST_LONG=1 also measures its cost)
	$(PAGE_TESTS) tests/ui/*.test.js

.PHONY: screenshots
screenshots: test-clients-binary tests/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Take pictures of the web UI, wide and narrow, light and dark, in target/screenshots
	TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node tests/ui/screenshots.js target/screenshots

PLATFORM_TESTS = cd tests/platforms && $(PYTEST)

.PHONY: test-platforms
test-platforms: test-clients-binary clients/python/.venv/installed ## Run the short form of platforms
	$(PLATFORM_TESTS) --ignore test_holders.py

.PHONY: test-holders
test-holders: test-clients-binary clients/python/.venv/installed ## Run the short form of holders
	$(PLATFORM_TESTS) test_holders.py

.PHONY: test-backlogs
test-backlogs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Run the short form of backlogs (ONLY=celery)
	cd benches/backlogs && SLOWER=1 TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) -n 4 -k "$(ONLY)"

JOB_TESTS = cd tests/jobs && TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) -n 4 -k "$(ONLY)"

.PHONY: test-jobs
test-jobs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Run the short form of jobs
	$(JOB_TESTS)

.PHONY: jobs
jobs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Compare the four job integrations with plain throttle, over all pairs of settings (ONLY=celery)
	export TURNSTILE_TEST_LONG=1 && $(JOB_TESTS) -rA

.PHONY: test-packages
test-packages: test-program test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install the packages of a release, and from a git URL without compiling; run the first programs
	cd tests/packages && $(PYTEST) $(call side_by_side,2)

.PHONY: test-install
test-install: toolchain test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install real packages, and from a git URL with cargo, pip, npm and pnpm; try an empty root (ONLY=pip)
	cd tests/packages && TURNSTILE_TEST_LONG=1 $(PYTEST) -k "$(ONLY)"

UPGRADE_TESTS = cd tests/upgrade && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTHON_TOOLS)/pytest -k "$(ONLY)"

.PHONY: test-upgrade
test-upgrade: toolchain test-clients-binary clients/python/.venv/installed typescript-client ## Test with previous releases: their data, nodes, clients and names (ONLY=rolling)
	$(UPGRADE_TESTS) -n 4

.PHONY: test-upgrade-timed
test-upgrade-timed: test-clients-binary clients/python/.venv/installed ## Compare the JSON of the demo with that of previous releases, on an idle machine
	$(UPGRADE_TESTS) -m timed

# The tests of previous releases bound real time, so they run one after the other. The whole suite
# of a client is one test here, so that test needs more than the usual time.
.PHONY: upgrades
upgrades: toolchain $(BINARY) clients/python/.venv/installed typescript-client $(TEMPORAL) ## The long form: build every release, and run all tests that their clients had (ONLY=758cafa)
	export TURNSTILE_TEST_LONG=1 && $(UPGRADE_TESTS) -m "timed or not timed" -o faulthandler_timeout=3600

DEPLOY_TESTS = cd tests/deploy && \
	PATH="$(PYTHON_TOOLS):$(abspath $(PROMETHEUS))/usr/bin:$(abspath $(KUBERNETES_TOOLS))/bin:$$PATH" $(PYTEST)

.PHONY: deploy-check
deploy-check: $(KUBERNETES_BINARY) clients/python/.venv/installed $(PROMETHEUS) kubernetes-programs ## Apply the overlays and charts to a real API server; check the image's steps and the alerts (ONLY=helm)
	$(DEPLOY_TESTS) -k "$(ONLY)"

KUBERNETES_TESTS = cd tests/kubernetes && PATH="$(abspath $(KUBERNETES_TOOLS))/bin:$$PATH" $(PYTEST) -k "$(ONLY)"

.PHONY: test-kubernetes
test-kubernetes: $(KUBERNETES_BINARY) clients/python/.venv/installed kubernetes-programs ## Run the short form of kubernetes (ONLY=checkpoint)
	$(KUBERNETES_TESTS) -n 5
