##@ Tests of the clients

.PHONY: test-clients
test-clients: test-clients-python test-clients-typescript test-same-result test-conformance test-connectors-worker test-jobs test-backlogs lint-scripts test-harness test-sdks test-frameworks test-platforms test-holders test-packages lint-page test-page ## Test the clients in other languages with a binary that is built (TURNSTILE_BIN=target/debug/turnstile)

.PHONY: test-celery-rabbitmq
test-celery-rabbitmq: test-clients-binary clients/python/.venv/installed $(RABBITMQ) ## Test deferred Celery tasks with RabbitMQ on loopback (needs micromamba)
	cd clients/python && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" RABBITMQ_BIN="$(RABBITMQ_BIN)" .venv/bin/pytest -n0 -m long tests/test_celery_rabbitmq.py

.PHONY: test-clients-python
test-clients-python: test-clients-binary clients/python/.venv/installed lint-python-client $(TEMPORAL) $(if $(TURNSTILE_TEST_LONG),$(RABBITMQ)) ## Format, lints, types and tests of the Python client
	cd clients/python && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" RABBITMQ_BIN="$(RABBITMQ_BIN)" .venv/bin/pytest $(if $(TURNSTILE_TEST_LONG),-n0)

.PHONY: test-clients-python-long
test-clients-python-long: binary ## Test the Python client at larger sizes, in one process, and with RabbitMQ
	TURNSTILE_TEST_LONG=1 $(MAKE) --keep-going CI_TESTS= test-clients-python

.PHONY: test-clients-typescript
test-clients-typescript: test-clients-binary lint-typescript-client typescript-tests-build $(TEMPORAL) ## Install, lint, build and test the TypeScript client (needs Node 26 or later)
	cd $(TYPESCRIPT) && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" npm test

.PHONY: test-clients-typescript-long
test-clients-typescript-long: binary ## Test the TypeScript client at larger sizes
	TURNSTILE_TEST_LONG=1 $(MAKE) --keep-going CI_TESTS= test-clients-typescript

SAME_RESULT = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)"

.PHONY: same-result-build
same-result-build: $(TYPESCRIPT_TESTS)

.PHONY: test-same-result
test-same-result: test-clients-binary clients/python/.venv/installed same-result-build $(TEMPORAL) ## Run realistic programs without Turnstile and with it, and compare their results
	$(SAME_RESULT) tests/clients/same_result/run.sh clients/python/.venv clients/typescript

.PHONY: test-same-result-long
test-same-result-long: $(BINARY) $(TEMPORAL) ## Run these programs on the oldest and the newest version of each framework (VERSIONS=oldest)
	$(SAME_RESULT) tests/clients/same_result/versions.sh $(or $(VERSIONS),oldest newest)

CONFORMANCE = $(PYTHON_TOOLS)/python tests/clients/conformance/run.py $(if $(ONLY),--only "$(ONLY)")
ADAPTERS := tests/clients/conformance/adapters

.PHONY: test-conformance
test-conformance: $(addprefix test-conformance-,rust python typescript) test-minimal-client ## Check the three clients and the fakes against the session protocol (ONLY="a retry")

.PHONY: test-conformance-mutants-long
test-conformance-mutants-long: toolchain clients/python/.venv/installed typescript-client ## Plant bugs in copies of the clients, and see whether a conformance case finds each (ONLY=rust)
	@$(PYTHON_TOOLS)/python tests/clients/conformance/plant.py $(ONLY)

.PHONY: test-conformance-rust
test-conformance-rust: test-program test-clients-binary clients/python/.venv/installed
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" target/debug/examples/conformance

.PHONY: test-conformance-python
test-conformance-python: test-clients-binary clients/python/.venv/installed
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" $(PYTHON_TOOLS)/python $(ADAPTERS)/python_client.py
	$(CONFORMANCE) $(PYTHON_TOOLS)/python $(ADAPTERS)/python_client.py fake

.PHONY: test-conformance-typescript
test-conformance-typescript: test-clients-binary clients/python/.venv/installed typescript-client
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" node $(ADAPTERS)/typescript_client.mjs clients/typescript/dist
	$(CONFORMANCE) node $(ADAPTERS)/typescript_client.mjs clients/typescript/dist fake

# An environment without the Python client, and messages that are generated as a user would do it.
MINIMAL := target/minimal-client
MINIMAL_PATH := $(abspath $(MINIMAL)/generated):$(abspath examples/minimal-client)
MINIMAL_PYTHON := env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$(MINIMAL_PATH)" $(MINIMAL)/bin/python
MINIMAL_ADAPTER := $(ADAPTERS)/minimal_client.py

.PHONY: test-minimal-client
test-minimal-client: test-clients-binary clients/python/.venv/installed $(MINIMAL)/installed ## Check examples/minimal-client: its types, the required cases, and a failover between real nodes
	@mkdir -p $(MINIMAL)/generated
	$(MINIMAL_PYTHON) -m grpc_tools.protoc -I proto --python_out=$(MINIMAL)/generated --pyi_out=$(MINIMAL)/generated turnstile/v1/throttle.proto
	MYPYPATH="$(MINIMAL_PATH)" $(PYTHON_TOOLS)/mypy --strict --allow-any-generics --cache-dir $(MINIMAL)/mypy \
		--python-executable $(MINIMAL)/bin/python examples/minimal-client $(MINIMAL_ADAPTER)
	$(CONFORMANCE) $(MINIMAL_PYTHON) $(MINIMAL_ADAPTER)
	$(if $(ONLY),,TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" $(MINIMAL_PYTHON) -m pytest -q tests/clients/minimal_client)

$(MINIMAL)/installed: tests/clients/minimal_client/requirements.txt
	@python3 -m venv $(MINIMAL)
	@$(MINIMAL)/bin/pip install -q --disable-pip-version-check -r $<
	@touch $@
