# The part of each suite that .ci/run has: its common cases, and the faults that users have met.
# `make test-long` runs the whole suites.

SMOKE := test-clients-binary clients/python/.venv/installed

# Of the differential suite. The clients' own tests have the faults that it found with job systems.
SMOKE_PROGRAMS := fake plain

# The clients leave out installations, large backlogs, and what the other client's tests show of the nodes.
.PHONY: smoke-python
smoke-python: $(SMOKE) $(TEMPORAL)
	cd clients/python && TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) \
		$(patsubst %,--ignore tests/test_%.py,celery_backlog celery_example healing temporal_backlog) \
		-k "(not test_package.py or generated_code or development_node) and \
			(not test_temporal.py or grace or priority_key_1 or default_niceness or is_deferred)"
	cd clients/python && $(PYTEST) -n 2 $(patsubst %,tests/same_result/test_%.py,adaptors settings sdk_recipe $(SMOKE_PROGRAMS))

.PHONY: smoke-typescript
smoke-typescript: test-clients-binary typescript-tests-build $(TEMPORAL)
	cd $(TYPESCRIPT) && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" \
		node --disable-warning=TurnstileWarning build/test/support/run.js \
		$$(ls build/test/*.test.js | grep -Ev '/(bullmq_backlog|cluster|package)\.') \
		build/test/same_result/http_*.test.js $(SMOKE_PROGRAMS:%=build/test/same_result/%.test.js)

.PHONY: smoke-timed
smoke-timed: test-build test-program clients/python/.venv/installed typescript-client
	cargo test $(CARGO_FLAGS) --test cluster --test surfaces -- --test-threads 1 chaos::timed:: healing::timed:: many_clients::timed::
	$(PLATFORM_TESTS) -q -m timed test_late_workers.py test_order.py

.PHONY: smoke-deploy
smoke-deploy: $(KUBERNETES_BINARY) clients/python/.venv/installed $(PROMETHEUS) kubernetes-programs
	$(DEPLOY_TESTS) -k "not test_api_server.py or an_own_deployment or helm_installs"

.PHONY: smoke-sdks
smoke-sdks: $(SMOKE) sdks
	cd tests/platforms/sdks && $(PYTEST) -n 2 --dist loadfile test_openai.py test_javascript.py \
		test_cookies.py test_secrets.py \
		test_presets.py::test_one_call_meets_a_block_of_the_platform \
		test_presets.py::test_every_preset_has_an_emulator_and_a_workload

.PHONY: smoke-platforms
smoke-platforms: $(SMOKE)
	$(PLATFORM_TESTS) test_statements.py test_budgets.py test_reported_budgets.py test_memory.py

.PHONY: smoke-page
smoke-page: test-clients-binary tests/surfaces/ui/node_modules/installed $(TYPESCRIPT_TESTS)
	$(PAGE_TESTS) tests/surfaces/ui/{demo,files}.test.js

.PHONY: smoke-packages
smoke-packages: $(SMOKE) typescript-client
	cd tests/deployment/packages && NPM_CLIENT_IS_BUILT=1 PLACEHOLDER_NOTICES=1 $(PYTEST) \
		test_lock_files.py test_other_systems.py test_registry_names.py \
		test_notices.py::test_each_package_with_the_binary_has_the_notices \
		"test_without_unix.py::test_python[win32]" test_without_unix.py::test_javascript \
		test_bundles.py::test_a_bundle_needs_no_installed_package \
		test_bundles.py::test_require_and_import_load_one_copy_of_each_entry

.PHONY: smoke-kubernetes
smoke-kubernetes: $(KUBERNETES_BINARY) clients/python/.venv/installed kubernetes-programs
	$(KUBERNETES_TESTS) -n 4 test_days.py test_embedded.py test_peer_key.py test_stopping.py test_targets.py -k "not (force or replaced)"

# All stored data, the programs and clients of the previous release, and a rolling upgrade from it.
.PHONY: smoke-upgrade
smoke-upgrade: test-clients-binary $(UPGRADE_TOOLS)
	$(UPGRADE_TESTS) -n 3 -k "not released_binary or upgraded_one_by_one or \
		test_client_programs.py or test_stored_jobs.py"
