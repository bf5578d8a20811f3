##@ Tests of integrations, packages, releases and manifests

RUN_CONNECTORS_WORKER = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" node $(CONNECTORS_WORKER)/build/scenario/main.js

.PHONY: test-connectors-worker
test-connectors-worker: test-clients-binary connectors-worker-build ## Run the example connectors-worker with a small backlog
	$(RUN_CONNECTORS_WORKER) short

.PHONY: test-connectors-worker-long
test-connectors-worker-long: connectors-worker ## Run the whole example, as make connectors-worker does, and measure its times

PYTEST = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" $(PYTHON_TOOLS)/pytest
# Runs so many files side by side. The long tests measure, so they run one file at a time.
side_by_side = $(if $(TURNSTILE_TEST_LONG),,-n $(1) --dist loadfile)

.PHONY: test-harness
test-harness: clients/python/.venv/installed
	cd tests/support/python && $(PYTEST)

.PHONY: test-sdks
test-sdks: test-clients-binary sdks ## Test the gateway with the real clients of platforms
	cd tests/platforms/sdks && $(PYTEST) $(call side_by_side,4)

.PHONY: test-sdks-long
test-sdks-long: binary ## Test these clients at larger sizes, and measure their use of each limit
	TURNSTILE_TEST_LONG=1 $(MAKE) --keep-going CI_TESTS= test-sdks

.PHONY: test-frameworks
test-frameworks: test-clients-binary clients/python/.venv/installed typescript-client tests/clients/frameworks/node_modules/installed ## Test the clients in Jest, Vitest, pytest and SDKs
	cd tests/clients/frameworks && $(PYTEST) -n 4 -k "$(ONLY)"

.PHONY: test-frameworks-long
test-frameworks-long: binary ## Also test the clients in Next.js and Bun, and with the oldest and the newest version of each SDK
	TURNSTILE_TEST_LONG=1 $(MAKE) --keep-going CI_TESTS= test-frameworks

PAGE_TESTS = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node $(TYPESCRIPT)/build/test/support/run.js

.PHONY: test-page
test-page: test-clients-binary tests/surfaces/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Test the web UI in Chromium, with real nodes
	$(PAGE_TESTS) tests/surfaces/ui/*.test.js

.PHONY: test-page-long
test-page-long: binary ## Test the web UI, and also measure its cost
	TURNSTILE_TEST_LONG=1 $(MAKE) --keep-going CI_TESTS= test-page

.PHONY: screenshots
screenshots: test-clients-binary tests/surfaces/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Take pictures of the web UI, wide and narrow, light and dark, in target/screenshots
	TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node tests/surfaces/ui/screenshots.js target/screenshots

PLATFORM_TESTS = cd tests/platforms/direct && $(PYTEST)

.PHONY: test-platforms
test-platforms: test-clients-binary clients/python/.venv/installed ## Run the limit definitions of docs/platforms.md against emulators of the platforms
	$(PLATFORM_TESTS) --ignore test_holders.py

.PHONY: test-platforms-long
test-platforms-long: $(BINARY) clients/python/.venv/installed ## Give each limit of these 16 platforms a backlog, measure its use, and kill nodes (needs libfaketime)
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q --ignore test_holders.py --ignore test_budgets.py --ignore test_memory.py

.PHONY: test-holders
test-holders: test-clients-binary clients/python/.venv/installed ## Share concurrency slots among 4 workers, and kill workers and an owner
	$(PLATFORM_TESTS) test_holders.py

.PHONY: test-holders-long
test-holders-long: $(BINARY) clients/python/.venv/installed ## Share 5 concurrency slots among 8 workers, and kill workers and owners
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q test_holders.py

.PHONY: test-backlogs
test-backlogs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Work off a small backlog with each job system (ONLY=celery)
	cd benches/backlogs && SLOWER=1 TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) -n 4 -k "$(ONLY)"

backlogs_flag = $(if $($(1)),--$(2) "$($(1))")

.PHONY: test-backlogs-long
test-backlogs-long: $(if $(TURNSTILE_BIN),,target/dist/turnstile) clients/python/.venv/installed typescript-client $(TEMPORAL) ## Work off a backlog with each job system, with Turnstile and without (SETUP=few-slots ONLY=bullmq,celery MODES=integration JOBS=20000; benches/backlogs/README.md has more)
	@TURNSTILE_BIN="$(abspath $(or $(TURNSTILE_BIN),target/dist/turnstile))" TEMPORAL_CLI="$(TEMPORAL_CLI)" \
		PYTHONPATH=tests/support/python:clients/python $(PYTHON_TOOLS)/python benches/backlogs/main.py \
		$(call backlogs_flag,ONLY,only) $(call backlogs_flag,MODES,modes) $(call backlogs_flag,JOBS,jobs) \
		$(call backlogs_flag,SLOTS,slots) $(call backlogs_flag,POOL,pool) $(call backlogs_flag,RETURN_QUEUE,return-queue)

JOB_TESTS = cd tests/clients/jobs && TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) -n 4 -k "$(ONLY)"

.PHONY: test-jobs
test-jobs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Compare the four job integrations with plain throttle (ONLY=celery)
	$(JOB_TESTS)

.PHONY: test-jobs-long
test-jobs-long: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Compare them over all pairs of settings, and compare their times too (ONLY=celery)
	export TURNSTILE_TEST_LONG=1 && $(JOB_TESTS) -rA

.PHONY: test-packages
test-packages: test-program test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install the packages of a release, and from a git URL without compiling; run the first programs
	cd tests/deployment/packages && $(PYTEST) $(call side_by_side,2)

.PHONY: test-packages-long
test-packages-long: toolchain test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install real packages, and from a git URL with cargo, pip, npm and pnpm; try an empty root (ONLY=pip)
	cd tests/deployment/packages && TURNSTILE_TEST_LONG=1 $(PYTEST) -k "$(ONLY)"

UPGRADE_TESTS = cd tests/compatibility/upgrade && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTHON_TOOLS)/pytest -k "$(ONLY)"

UPGRADE_TOOLS := toolchain clients/python/.venv/installed typescript-client tests/clients/frameworks/node_modules/installed $(TEMPORAL)

.PHONY: test-upgrade
test-upgrade: test-clients-binary $(UPGRADE_TOOLS) ## Test the stored data of all releases, and the programs, clients and nodes of the previous one (ONLY=rolling)
	$(UPGRADE_TESTS) -n 4

# The verdict of a rolling upgrade compares the times of calls, so the tests run one after the other.
.PHONY: test-upgrade-long
test-upgrade-long: $(BINARY) $(UPGRADE_TOOLS) ## Also leave out each replica of the stored clusters, and kill each step of a migration (ONLY=758cafa)
	export TURNSTILE_TEST_LONG=1 && $(UPGRADE_TESTS)

DEPLOY_TESTS = cd tests/deployment/deploy && \
	PATH="$(PYTHON_TOOLS):$(abspath $(PROMETHEUS))/usr/bin:$(abspath $(KUBERNETES_TOOLS))/bin:$$PATH" $(PYTEST)

.PHONY: test-deploy
test-deploy: $(KUBERNETES_BINARY) clients/python/.venv/installed $(PROMETHEUS) kubernetes-programs ## Apply the overlays and charts to a real API server; check the image's steps and the alerts (ONLY=helm)
	$(DEPLOY_TESTS) -k "$(ONLY)"

KUBERNETES_TESTS = cd tests/deployment/kubernetes && PATH="$(abspath $(KUBERNETES_TOOLS))/bin:$$PATH" $(PYTEST) -k "$(ONLY)"

.PHONY: test-kubernetes
test-kubernetes: $(KUBERNETES_BINARY) clients/python/.venv/installed kubernetes-programs ## Run the common events of a fleet once, with a real API server (ONLY=checkpoint)
	$(KUBERNETES_TESTS) -n 5

# pytest exits with 5 if ONLY selects no test, which is an error only if it does so both times.
.PHONY: test-kubernetes-long
test-kubernetes-long: $(KUBERNETES_BINARY) clients/python/.venv/installed kubernetes-programs ## Measure deploys, deleted pods and outages with a real API server, on an idle machine (RUNS=10 ONLY=test_targets)
	@export TURNSTILE_TEST_LONG=1 TURNSTILE_TEST_RUNS="$(RUNS)"; alone=0 others=0; \
		($(KUBERNETES_TESTS) -q -m alone) || alone=$$?; \
		($(KUBERNETES_TESTS) -q -m "not alone" -n 4) || others=$$?; \
		[[ $$alone$$others =~ ^(00|05|50)$$ ]]
