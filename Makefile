# `make help` lists the targets, and CONTRIBUTING.md says when to run which.

GO ?= go
# The nested module, which tests against programs of others.
PEERS = cd test/peers &&
# Most tests wait more than they compute, so more run at a time than there are CPUs.
# make lint does the vetting. On a busy machine a package can take longer than Go's ten minutes.
TEST = $(GO) test -vet=off -parallel 8 -timeout 30m
# A long test is never cached. -run . selects both tiers, and a later -run replaces it.
LONG = $(TEST) -count=1 -timeout 6h -run .
PROOF = $(LONG) ./test/proof -all
CLIENT_PROOF = $(LONG) ./specs/client -all

.PHONY: help build test integration lint docs proof policies pairs sets gate matrix browser fuzz bench gobench package release

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## / { printf "make %-12s %s\n", $$1, $$2 }' Makefile

build: ## build ./mqttcheck
	$(GO) build -o mqttcheck ./cmd/mqttcheck

# The slowest packages begin first.
test: ## run the quick tests; needs only Go and make
	$(TEST) -p 3 ./specs ./test/proof ./cmd/... ./...

# All tests of the nested module belong to this tier. They run even if the main module fails.
SKIP =
integration: ## run the tests that race real processes or seconds, need other programs, or take long (SKIP=REGEXP)
	@status=0; \
	$(TEST) -count=1 -run '_Integration$$' -skip '$(SKIP)' -p 3 \
	  ./test/proof ./cmd/... ./test/compat ./specs/runner ./fuzz/campaign ./... || status=1; \
	($(PEERS) $(TEST) -count=1 -run . ./...) || status=1; \
	exit $$status

# The tools come from the module proxy. The settings of staticcheck are in staticcheck.conf.
STATICCHECK = $(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2
ACTIONLINT ?= $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
lint: ## gofmt, vet, staticcheck and actionlint
	@files=$$(gofmt -l .); test -z "$$files" || { echo "run gofmt -w on"; echo "$$files"; exit 1; }
	$(GO) vet ./...
	$(PEERS) $(GO) vet ./...
	for module in examples/clients/*/go.mod; do $(GO) vet -C $$(dirname $$module) ./... || exit 1; done
	$(STATICCHECK) ./...
	$(PEERS) $(STATICCHECK) ./...
	$(ACTIONLINT) -shellcheck= -pyflakes= .github/workflows/*.yml

docs: ## write the generated pages: docs/cli.md, docs/json.md, the schemas and docs/findings
	$(GO) run ./test/matrix -pages
	$(GO) test ./cmd/mqttcheck -run TestCommandReferenceIsCurrent -update
	$(GO) test ./reports -run 'TestSchemaIsThatOfTheStructs|TestJSONReferenceIsCurrent' -update

proof: ## each defect fails the statements that it declares and no other (DEFECT=REGEXP, UPDATE=1)
	$(PROOF) -run 'TestDefectsAreCaught/$(DEFECT)' $(if $(UPDATE),-update)
	$(CLIENT_PROOF) -run 'TestClientDefectsAreCaught/$(DEFECT)' $(if $(UPDATE),-update)

policies: ## nothing fails under any value of any policy
	$(PROOF) -run 'TestPoliciesAreNoFailure|TestConnectTimeout'
	$(CLIENT_PROOF) -run TestClientPoliciesAreNoFailure

PAIRS ?= 60
SEED ?= 1
pairs: ## with two random policies or defects, only what the defects violate fails (PAIRS=N, SEED=N)
	$(PROOF) -run TestPairsFail -pairs $(PAIRS) -seed $(SEED)

SETS ?= 100
sets: ## a baseline for a race and three random defects holds, and fails with a fourth (SETS=N, SEED=N)
	$(PROOF) -v -run TestSetsOfDefects -sets $(SETS) -seed $(SEED)

gate: build ## baselines of real brokers hold for five reruns, and fail for older releases (ONLY=NAMES)
	test/gate.sh ./mqttcheck $(ONLY)

# RERUN=0 takes the results of the last run. BROKERS is another name for ONLY.
matrix: build ## test real brokers and client libraries, and write docs/findings (ONLY=brokers, clients or NAMES)
	$(GO) run ./test/matrix $(if $(filter 0,$(RERUN)),,-program ./mqttcheck) $(ONLY) $(BROKERS)

BROWSER_TOOLS = test/browser/node_modules/.package-lock.json
browser: $(BROWSER_TOOLS) ## test the HTML pages; needs Chromium, tshark and Node.js
	test/browser/node_modules/.bin/eslint --config test/browser/eslint.config.js reports/web test/browser
	GO=$(GO) node --test --test-reporter=spec test/browser/pages.test.js

$(BROWSER_TOOLS): test/browser/package-lock.json
	cd test/browser && npm ci

# FUZZTIME is a time, or a number of inputs such as 15000x. Minimising is bounded: the engine
# fails a target whose time runs out meanwhile.
FUZZTIME ?= 30s
fuzz: ## run each native fuzz target (FUZZTIME=30s)
	@for p in $$($(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...); do \
	  for f in $$($(GO) test -list '^Fuzz' $$p | grep '^Fuzz'); do \
	    echo "== $$p $$f"; $(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x $$p || exit 1; \
	  done; \
	done

# BASE and NEW are each a commit or the path of an mqttcheck. BASE is the latest release, and NEW the working tree.
BASE ?= c010b6b8
RUNS ?= 3
bench: ## print the cost of a run beside that of a commit; needs Linux and mosquitto (BASE=, NEW=, RUNS=3, ONLY=MODES)
	$(GO) run ./test/bench -base '$(BASE)' -new '$(NEW)' -runs $(RUNS) -only '$(ONLY)'

gobench: ## run the Go benchmarks: deep and distant runs, the store, the fuzzer and the soak test
	$(GO) test -p 1 -timeout 30m -run '^$$' -bench . ./specs/runner ./reference/store ./fuzz/... ./internal/engine/soak

GORELEASER ?= goreleaser
package: ## build the archive and the Debian package for this machine; needs goreleaser 2
	sed "s/^\( *goos:\) .*/\1 [$$($(GO) env GOOS)]/; s/^\( *goarch:\) .*/\1 [$$($(GO) env GOARCH)]/" .goreleaser.yaml | \
	  $(GORELEASER) release --snapshot --clean --config -

# The port for the broker that test/packaging/installed.sh starts.
PORT ?= 18830
release: package ## run all that a release needs; it takes hours, and needs Debian and root or sudo
	.ci/run
	$(MAKE) proof policies pairs sets gate fuzz matrix
	$(PROOF) -run 'TestPlainRun|TestNullBrokers|TestScriptsTell'
	$(LONG) ./test/proof -run TestRunsAreStable -stable all
	$(LONG) ./specs/runner -run 'WithinTheLimits|ASafeRun|APreset' -depth default
	$(LONG) -p 1 ./internal/engine/preflight ./internal/engine/soak ./fuzz ./fuzz/campaign -all
	$(LONG) ./cmd/mqttcheck -run NoArtifact -secrets-depth default
	$(PEERS) $(LONG) . -all
	PORT=$(PORT) test/packaging/installed.sh
