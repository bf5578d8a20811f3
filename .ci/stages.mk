# The stages of .ci/run. Each begins when its prerequisites have ended.
#
# Tests often wait, for windows, leases and elections. So they run beside the compiler, which yields to
# them. They run one suite at a time: on a slow machine, two would stall each other's nodes.

SHELL := /bin/bash
# After a failed lint or build, no further stage begins.
STAGE = $(if $(filter $@,$(or $(ONLY),$@)),.ci/stage $@,true)
# A test that fails does not stop the others. .ci/run finds the failure in the stage's record.
TEST = -$(STAGE)

# The suites take the binary that is there, and so do not wait for the lock of the build folder.
SUITE := make --keep-going --old-file=test-program --old-file=kubernetes-binary

PREVIOUS_RELEASE := $(shell sed -n 's/^PREVIOUS = .*"\(.*\)".*/\1/p' tests/compatibility/upgrade/releases.py)

# The tests that bound real time run last, on an idle machine.
timed: rust
	$(TEST) $(SUITE) smoke-timed

format:
	$(STAGE) make lint-format proto-check

restore: format
	$(STAGE) .ci/cache restore

tools: restore
	$(STAGE) sh -c '.ci/packages && make test-tools'

lint-others: tools
	$(STAGE) make --keep-going lint-python-client lint-typescript-client \
		lint-scripts lint-page lint-workflows

# This stage compiles the dependencies, and yields to the other lints, which end sooner.
lint-rust: restore
	$(STAGE) nice -n 5 make lint-all-features CLIPPY=.ci/clippy

# The comparison with other limiters has dependencies of its own, so it is linted once it has changed.
lint-peers: format
	$(STAGE) sh -c 'git diff --quiet $(PREVIOUS_RELEASE) -- benches/peers ":!*.svg" || make lint-peers'

generated: lint-rust
	$(STAGE) make generated-check

program: generated save
	$(STAGE) make test-program

build-tests: program
	$(STAGE) nice -n 19 make one-build-check simulator-build

build-release: build-tests
	$(STAGE) nice -n 19 tests/compatibility/upgrade/release.sh program $(PREVIOUS_RELEASE)

# Before any test, whose nodes would wait for the disk.
save: lint-rust tools
	$(STAGE) .ci/cache save

# The suites that wait most come first, while the compiler has work for the rest of the machine.

conformance: program lint-others lint-peers
	$(TEST) $(SUITE) test-harness $(addprefix test-conformance-,rust python typescript)

deploy: conformance
	$(TEST) $(SUITE) smoke-deploy

kubernetes: deploy
	$(TEST) $(SUITE) smoke-kubernetes

integrations: kubernetes
	$(TEST) $(SUITE) smoke-platforms smoke-page smoke-sdks smoke-packages test-frameworks test-jobs

python: integrations
	$(TEST) $(SUITE) smoke-python

typescript: python
	$(TEST) $(SUITE) smoke-typescript

upgrade: typescript build-release
	$(TEST) $(SUITE) smoke-upgrade

rust: upgrade
	$(TEST) $(SUITE) test CI_TESTS=

.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' $(MAKEFILE_LIST))
