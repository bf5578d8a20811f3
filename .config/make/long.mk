# What `make test-long` and `make release-check` run. docs/internals/contributing.md says which of
# these a change needs.

# The lints and short tests that .ci/run leaves out or runs only in part. Each takes a few minutes.
WHOLE_SUITES := lint test-slow test-timed test-instructions test-clients test-upgrade test-deploy test-kubernetes

# The X of each target test-X-long, in the order in which they run.
LONG_SUBJECTS := rust clients-python clients-typescript sdks frameworks page \
	model sim limits progress days mutants failover chaos fleet \
	timed margins late-workers order platforms budgets holders connectors-worker same-result \
	conformance-mutants kubernetes upgrade packages jobs backlogs batching memory fuzz soak

BEYOND_CI := $(WHOLE_SUITES) $(LONG_SUBJECTS:%=test-%-long)

# FORMS selects some of these.
.PHONY: known-tests
known-tests:
	@for target in $(FORMS); do \
		grep -q "^$$target:" $(MAKEFILE_LIST) || \
			{ echo "make: '$$target' is not a long test: choose from $(BEYOND_CI)" >&2; exit 2; }; \
	done

run-long-tests release-check: export PATH := $(PATH):$(abspath target/programs/usr/sbin):$(abspath target/programs/usr/bin)

# Each version has results of its own, so no release inherits those of the previous one.
release_check = FORMS="$(FORMS)" .config/make/release_check.sh $(1) target/release-check/$(VERSION) $(BEYOND_CI)

# Each test has a make of its own, because some leave another binary in target/debug.
.PHONY: run-long-tests
run-long-tests: known-tests
	@failed=; for target in $(or $(FORMS),$(BEYOND_CI)); do \
		echo "=== make $$target"; \
		$(MAKE) -j1 binary $$target || failed="$$failed $$target"; \
	done; \
	[ -z "$$failed" ] || { echo "make: these long tests failed:$$failed" >&2; exit 1; }
