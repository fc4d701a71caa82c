# Targets for developers; CONTRIBUTING.md says when to run which.
# `make test` needs Go and make, nothing else.

GO ?= go
# The nested module, which tests against programs of others.
PEERS = cd test/peers &&
# Most tests wait more than they compute, so more run at a time than there are CPUs.
# make lint does the vetting.
TEST = $(GO) test -vet=off -parallel 8
# A long test: never cached, with its log.
LONG = $(TEST) -count=1 -v -timeout 3h
# Debian keeps servers where the PATH of a user may not lead.
FIND = PATH="$$PATH:/usr/sbin:/usr/local/sbin" command -v

.PHONY: test build docs vet lint cross race oracles apidiff peers proof families policies pairs null stable plain mutation
.PHONY: limits actionlint package installed matrix
.PHONY: fuzz gate planted actions coverage oss-fuzz soak cells scripts corpora mutants mochi bench browser picture

# The quick tests of both modules, also when the first fails. With
# MQTTCHECK_REQUIRE=all a test that misses its program fails instead of skipping.
# The slowest packages begin first. test/proof has the run of TestBroker, and asks more of it.
test:
	@$(FIND) mosquitto_pub >/dev/null || echo "skipped: the tests with mosquitto_pub and mosquitto_sub (package mosquitto-clients)"
	@status=0; \
	$(TEST) -p 3 -skip '^TestBroker$$' ./test/proof ./cmd/... ./test/compat ./... || status=1; \
	($(PEERS) $(TEST) ./...) || status=1; \
	exit $$status

build:
	$(GO) build -o mqttcheck ./cmd/mqttcheck

# Writes the generated pages: docs/cli.md from the help, docs/json.md and the schema
# from the comments on reports.Result, docs/findings from brokers/.
docs:
	$(GO) run ./test/matrix -pages
	$(GO) test ./cmd/mqttcheck -run TestCommandReferenceIsCurrent -update
	$(GO) test ./reports -run 'TestSchemaIsThatOfTheStructs|TestJSONReferenceIsCurrent' -update

vet:
	@files=$$(gofmt -l .); test -z "$$files" || { echo "run gofmt -w on"; echo "$$files"; exit 1; }
	$(GO) vet ./...
	$(PEERS) $(GO) vet ./...

# Needs the module proxy once. Its settings are in staticcheck.conf.
STATICCHECK = $(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2
lint: vet
	$(STATICCHECK) ./...
	$(PEERS) $(STATICCHECK) ./...

# It builds for macOS and Windows. Nothing runs the result, so it is not optimised.
cross:
	GOOS=darwin GOARCH=arm64 $(GO) build -gcflags='all=-N -l -dwarf=false' -o /dev/null ./cmd/mqttcheck
	GOOS=windows GOARCH=amd64 $(GO) build -gcflags='all=-N -l -dwarf=false' -o /dev/null ./cmd/mqttcheck

# The workflows, and action.yml, which one of them uses. Needs the module proxy once.
ACTIONLINT ?= $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
actionlint:
	$(ACTIONLINT) -shellcheck= -pyflakes= .github/workflows/*.yml

# The archive and the Debian package for this machine, in dist/release. Needs goreleaser 2.
GORELEASER ?= goreleaser
package:
	sed "s/^\( *goos:\) .*/\1 [$$($(GO) env GOOS)]/; s/^\( *goarch:\) .*/\1 [$$($(GO) env GOARCH)]/" .goreleaser.yaml | \
	  $(GORELEASER) release --snapshot --clean --config -

# Installed from the package, from the archive and with go install, it finds a fault.
installed: package
	PORT=$(PORT) test/packaging/installed.sh

# The packages that have goroutines, under the race detector. Needs a C compiler.
race:
	$(TEST) -race -short ./reference ./specs/wire ./specs/probe ./specs/runner ./internal/proc ./internal/shard ./fuzz/play ./fuzz/campaign ./internal/soak

# The longer tests of the fuzzer's oracles, with fixed seeds.
oracles:
	MQTTCHECK_PLANTED=all $(TEST) -run TestOraclesSeeWhatTheyAreFor/leak ./fuzz/campaign
	MQTTCHECK_SOUND_CASES=2000 $(TEST) ./fuzz/model

# The Go API is compatible with that of the release. Needs the module proxy once.
apidiff:
	GO=$(GO) test/compat/apidiff.sh

# The HTML pages of real runs in Chromium, and eslint on their script. Needs chromium,
# tshark, Node.js and, once, the npm registry.
BROWSER_TOOLS = test/browser/node_modules/.package-lock.json
browser: $(BROWSER_TOOLS)
	test/browser/node_modules/.bin/eslint --config test/browser/eslint.config.js reports/web test/browser
	GO=$(GO) node --test --test-reporter=spec test/browser/pages.test.js

$(BROWSER_TOOLS): test/browser/package-lock.json
	cd test/browser && npm ci

# Renews the picture in the README from a whole run on mosquitto, which listens on PORT.
PORT ?= 18830
picture: build $(BROWSER_TOOLS)
	mkdir -p mqttcheck-out
	./mqttcheck run mqtt://127.0.0.1:$(PORT) --start "$$($(FIND) mosquitto) -p $(PORT)" --html mqttcheck-out/mosquitto.html >/dev/null; test $$? -le 1
	node test/browser/picture.js mqttcheck-out/mosquitto.html docs/report.png

# Whole runs on mosquitto and mochi-mqtt come out as brokers/*/arguments.yaml argues.
peers:
	MQTTCHECK_PEERS=all $(TEST) -count=1 -run 'IsJudgedAsArgued' ./test/matrix

# Installs, starts and tests the real brokers of brokers/, or those that BROKERS names, stores
# the results and writes docs/findings. RERUN=0 takes the results of the last run.
matrix: build
	$(GO) run ./test/matrix $(if $(filter 0,$(RERUN)),,-program ./mqttcheck) $(BROKERS)

# Each defect is caught by the statements that it declares and by no other, in all
# hand-written checks. PROOF=i/n tries a share, PROOF=sample:all each on a sample of the
# checks, DEFECT=REGEXP those with such a name; UPDATE=1 writes the kill matrix.
# RESUME=FILE notes there which are proven, and leaves out those that it names.
PROOF ?= all
proof:
	MQTTCHECK_PROOF=$(PROOF) MQTTCHECK_PROVEN=$(abspath $(RESUME)) $(LONG) -run 'TestDefectsAreCaught/$(DEFECT)' ./test/proof $(if $(UPDATE),-update)

# Nor do the generated scenarios of a quick run charge a defect with another statement.
# FAMILIES=i/n tries a share; DEFECT and RESUME are as above.
FAMILIES ?= all
families:
	MQTTCHECK_FAMILIES=$(FAMILIES) MQTTCHECK_PROVEN=$(abspath $(RESUME)) $(LONG) -run 'TestFamiliesBlame/$(DEFECT)' ./test/proof

# Nothing fails under any value of any policy. POLICIES=i/n tries a share.
POLICIES ?= all
policies:
	MQTTCHECK_POLICIES='$(POLICIES)' $(LONG) -run 'TestPoliciesAreNoFailure|TestConnectTimeout' ./test/proof

# With two policy values or defects at random, nothing fails but what the defects
# declare. PAIRS is how many are drawn, from SEED.
PAIRS ?= 60
SEED ?= 1
pairs:
	MQTTCHECK_PAIRS='$(PAIRS) $(SEED)' $(LONG) -run TestPairsFail ./test/proof

# Whole runs with --safe, with limits on connections and with each preset, through a forwarder
# that counts. LIMITS is a pattern for go test -run, and DEPTH=quick shortens each run.
LIMITS ?= WithinTheLimits|ASafeRun|APreset
limits:
	MQTTCHECK_LIMITS='$(or $(DEPTH),default)' $(LONG) -run '$(LIMITS)' ./specs/runner

# Brokers that do next to nothing pass next to nothing.
null:
	MQTTCHECK_NULL=all $(LONG) -run TestNullBrokers ./test/proof

# Ten runs in different orders agree: on the reference broker and mosquitto, or with
# URL=mqtt://HOST SKIP="v5/MQTT-4.13.1-1" on that broker without those checks. Ten more
# give the same failures while all processors are busy; ONLY=quiet or busy leaves those.
stable:
	MQTTCHECK_STABLE="$${URL:-all} $$SKIP" $(LONG) -run "TestRunsAreStable/$(if $(URL),,/)$(ONLY)" ./test/proof

# Each defect fails a run that knows only the broker's address. PLAIN=i/n tries a share.
PLAIN ?= all
plain:
	MQTTCHECK_PLAIN=$(PLAIN) $(LONG) -run TestPlainRun ./test/proof

# How many of MUTANTS mechanical mutants of the reference server, drawn from SEED, the
# suite kills. Survivors need a row in test/mutation/labels.tsv.
MUTANTS ?= 150
mutation:
	$(GO) run ./test/mutation -seed $(SEED) -n $(MUTANTS)

# Every native fuzz target in turn, FUZZTIME each: a time, or a number of inputs
# such as 15000x. Minimising is bounded: the engine fails a target whose time runs
# out meanwhile.
FUZZTIME ?= 30s
fuzz:
	@for p in $$($(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...); do \
	  for f in $$($(GO) test -list '^Fuzz' $$p | grep '^Fuzz'); do \
	    echo "== $$p $$f"; $(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x $$p || exit 1; \
	  done; \
	done

# The network fuzzer finds and minimises each fault that was planted for it, with a
# fixed seed. PLANTED=NAME runs those whose names contain NAME.
planted:
	MQTTCHECK_PLANTED=$${PLANTED:-all} $(LONG) -run TestPlantedFaultsAreFound ./fuzz/campaign

# A baseline from a minute on mosquitto holds for TRIES other seeds and not for a defect, and its findings replay.
gate:
	$(GO) build -o "$${TMPDIR:-/tmp}/mqttcheck-gate" ./cmd/mqttcheck
	sh fuzz/gate.sh "$${TMPDIR:-/tmp}/mqttcheck-gate" $${TRIES:-10}

# For each kind of action it finds a defect that needs that action. ACTION=REGEXP runs some.
actions:
	MQTTCHECK_ACTIONS=all $(LONG) -run 'TestEachActionFindsADefect/$(ACTION)' ./fuzz/campaign

# Which share of the reference server's code that the suite runs is run by a minute of fuzzing, and
# what is not. CASES=N gives the fuzzer so many test cases instead, however slow the machine is.
coverage:
	$(GO) run ./test/coverage $(if $(CASES),-cases $(CASES))

# oss-fuzz/build.sh, with stand-ins that compile each target and run it without the sources.
oss-fuzz:
	MQTTCHECK_OSS_FUZZ=compile $(LONG) -run TestTargetsAreBuiltForOSSFuzz ./fuzz

# The network fuzzer finds nothing on the healthy reference broker, under any value of
# a policy. SOAK is the time of all campaigns. Nor does the soak test in as much time, and
# it finds each defect that is meant for it.
soak:
	MQTTCHECK_SOAK=$${SOAK:-10m} $(LONG) -run TestSoak ./fuzz/campaign
	MQTTCHECK_SOAK=$${SOAK:-10m} $(LONG) ./internal/soak

# The share of protocol situations that a campaign reaches in CELLS: a time, or a
# number of test cases such as 200000x, which are generated and not sent.
cells:
	MQTTCHECK_CELLS=$${CELLS:-10m} $(LONG) -run Cells ./fuzz/campaign

# The text of SCRIPTS generated test cases is read back.
scripts:
	MQTTCHECK_SCRIPTS=$${SCRIPTS:-1000000} $(LONG) -run TestConversationsAreReadBack ./fuzz/generate

# How much of the decoder and the matcher the corpora of the native targets cover.
corpora:
	$(GO) test -count=1 -run '^Fuzz' -coverpkg ./reference/packet ./reference/packet
	$(GO) test -count=1 -run '^Fuzz' -coverpkg ./reference/topic ./reference/topic

# Each property kills a mutant of the code that it guards.
mutants:
	MQTTCHECK_MUTANTS=all $(LONG) -run TestMutantsAreKilled ./fuzz

# The fuzzer finds the known crash of mochi-mqtt, with SEEDS seeds.
mochi:
	$(PEERS) MQTTCHECK_MOCHI_SEEDS=$${SEEDS:-20} $(LONG) -run TestFuzzerFellsMochi .

# The speed of the suite, the store, the fuzzer and the soak test. It is printed, and fails nothing.
bench:
	$(GO) test -p 1 -timeout 30m -run '^$$' -bench . ./specs/runner ./reference/store ./fuzz/... ./internal/soak
