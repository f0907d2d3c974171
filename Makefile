# Kamaitachi. Bare `make` prints what there is.

# One static binary: cgo is off everywhere but under the race detector, which needs it.
export CGO_ENABLED = 0
# .goreleaser.yaml defines how a release is built. These are the tags and the flags of its first build.
release_list   = $(shell sed -n 's/^ *$(1): \[\(.*\)\]$$/\1/p' .goreleaser.yaml | head -n 1 | tr -d ' ')
comma         := ,
RELEASE_TAGS  := $(call release_list,tags)
RELEASE_FLAGS := $(subst $(comma), ,$(call release_list,flags))
# Builds, tests and linters all use them, so that each library is compiled once. No program here keeps DWARF, so none is generated.
export GOFLAGS += $(RELEASE_FLAGS) -tags=$(RELEASE_TAGS) -gcflags=all=-dwarf=false -ldflags=-w

# The commit is stamped into the program; internal/base/version/VERSION has the version.
COMMIT      := $(shell git describe --always --dirty --exclude '*' 2>/dev/null)
STAMP        = -X github.com/kamaitachi/kamaitachi/internal/base/version.commit=$(COMMIT)
# STRIP=-w keeps the symbols that perf and callgrind need to name functions.
STRIP       ?= -s -w
BUILD        = go build -ldflags '$(STRIP) $(STAMP)' -o bin/
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
GOLANGCI    := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
# Prints a line for each package as it is done, and the whole output of what failed; SUM_ARGS go to it.
GOTESTSUM   := gotest.tools/gotestsum@v1.13.0
GORELEASER  := go run github.com/goreleaser/goreleaser/v2@v2.20.7
SUMMARY      = scripts/leftovers.sh go run $(GOTESTSUM) --format pkgname --jsonfile-timing-events bin/tests.json $(SUM_ARGS)
SUM          = mkdir -p bin && $(SUMMARY)
# go test -v, with the output of failures repeated at the end.
VERBOSE      = go run $(GOTESTSUM) --format standard-verbose --

PKG      ?= ./...
TIMEOUT  ?= 25m
FUZZTIME ?= 30s
PYTHON   ?= python3
ARGS     ?=
# With SHORT= random tests draw all their cases, and the tests in scripts/long-tests.txt run too.
SHORT    ?= -short
# LONG=1 adds only those tests.
LONG     ?= $(if $(SHORT),,1)
ROUNDS   ?= 100
MINUTES  ?= 1
SEED     ?= 0
# The commit of the previous release.
FROM     ?= ae70b3f3
CHECKS   ?= 1000
SUM_ARGS ?=
# SKIP is a pattern of test names to leave out.
SKIP     ?=
# Of the alternatives of -skip, go test obeys the first that matches. So whole tests must precede the long list, which names subtests.
SKIPPED   = $(shell { echo '$(SKIP_FIRST)'; echo '$(SKIP)'; $(if $(LONG),,cat scripts/long-tests.txt;) } | grep '^[^\#]' | paste -sd '|' -)
# make lint runs vet.
TESTFLAGS = -vet=off $(SHORT) -timeout $(TIMEOUT) $(if $(SKIPPED),-skip '$(SKIPPED)')
# Packages of which go test runs the tests at a time: some wait for processes more than they compute.
JOBS     ?= 4

# Servers that some targets install: nats-server, and SeaweedFS for S3.
CACHE    ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/kamaitachi
SERVERS  ?= $(CACHE)/servers
SEAWEED  ?= $(CACHE)/seaweedfs
FRAMES   ?= $(CACHE)/frames
MKDOCS   ?= $(CACHE)/mkdocs
export PATH := $(SERVERS):$(PATH):$(SEAWEED)/bin

.DEFAULT_GOAL := help
.PHONY: help build program man test docs-test python-test python-frames console console-test console-pictures slowest race invariants \
	histories torture freshness replay alerts soak upgrade torture-mutants simulation simulation-mutants fuzz lint lint-python lint-console vulncheck \
	check-others vet-others deploy release ci-full bench bench-peers bench-floors bench-large bench-trading bench-research bench-past bench-all bench-application bench-day bench-library bench-steady bench-isolation bench-quick bench-scenarios microbench pictures demo cover clean clean-data \
	race-concurrent lint-workflows demo-live demo-sharded nats-server seaweedfs windows-test arm-test

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## bin/kamaitachi, and master, slave, gateway and the load tools under the manual's names
	$(BUILD) ./cmd/...

program: ## bin/kamaitachi alone, as a release ships it
	$(BUILD) ./cmd/kamaitachi

man: program ## man pages of all commands, in bin/man
	@mkdir -p bin/man
	bin/kamaitachi man bin/man

# The longest packages start first, so that no core idles at the end. Torture and the commands of the docs are separate steps.
LONGEST  = ./cmd/internal/e2e ./server/replica ./cmd/internal/cli ./internal/test/disktest ./server/store ./server/engine ./httpcompat
# $(call packages,CONDITION) lists the packages for which a condition of go list's templates holds.
packages = $(filter-out ./internal/test/torture ./cmd/internal/e2e/manual,$(LONGEST) \
	$(patsubst $(shell go list -m)/%,./%,$(shell go list -e -find -buildvcs=false -f '{{if $(1)}}{{.ImportPath}}{{end}}' ./...)))
ALL      = $(call packages,true)

# scripts/slow-tests.txt divides ALL into quick and slow packages. A mixed package is a quick one with some slow tests.
slow_list      = $(shell awk '/^\.\// && $(1)' scripts/slow-tests.txt)
SLOW_PACKAGES  = $(call slow_list,NF == 1)
QUICK_PACKAGES = $(filter-out $(SLOW_PACKAGES),$(call packages,or .TestGoFiles .XTestGoFiles))
MIXED_PACKAGES = $(filter $(call slow_list,NF == 2 { print $$1 }),$(QUICK_PACKAGES))
SLOW_TESTS     = $(call slow_list,NF == 2 { print $$2 })
SLOW_PATTERN   = ^($(shell echo $(SLOW_TESTS) | tr ' ' '|'))$$
SKIP_SUMMARY   = go run ./internal/test/skipsummary <bin/test-events.json

.PHONY: test-all test-slow
# With PKG, SHORT= or LONG=1, make test is make test-all.
ifeq ($(origin PKG)$(LONG),file)
test: SKIP_FIRST = $(SLOW_PATTERN)
test: ## the quick tests of every part, and a cluster with a failover (PKG=./server/engine runs a package's slow tests too)
	@$(SUM) --hide-summary skipped --jsonfile bin/test-events.json --packages "$(QUICK_PACKAGES)" -- $(TESTFLAGS) -p $(JOBS)
	@$(SKIP_SUMMARY)
	@echo 'make test-all adds $(words $(SLOW_PACKAGES)) slow packages and $(words $(SLOW_TESTS)) slow tests (scripts/slow-tests.txt).'
else
test: test-all
endif

test-all: ## the quick and the slow tests, except torture and docs-test (PKG=./... TIMEOUT=25m; SHORT= adds long tests and all random cases)
	@$(SUM) --packages "$(if $(filter ./...,$(PKG)),$(ALL),$(PKG))" -- $(TESTFLAGS) -p $(JOBS)

# One -run pattern applies to all packages, so whole packages and single tests need a run each. The second runs even if the first fails.
test-slow: ## what make test-all runs and make test does not
	@status=0; \
	$(SUM) --packages "$(filter-out $(QUICK_PACKAGES),$(ALL))" -- $(TESTFLAGS) -p $(JOBS) || status=$$?; \
	$(SUM) --packages "$(MIXED_PACKAGES)" -- $(TESTFLAGS) -p $(JOBS) -run '$(SLOW_PATTERN)' || status=$$?; \
	exit $$status

.PHONY: check test-affected
check: BASE ?= $(if $(shell git rev-parse -q --verify origin/main),origin/main,main)
check: ## lint and test the packages that differ from main, and their importers (BASE=HEAD~3 compares with another commit)
	@scripts/check.sh '$(BASE)'

# make check calls this target. A slow package has no quick tests, so it runs as a whole, but only if it has changed itself.
# The house rules are left out, because make lint has run them.
AFFECTED = $(filter-out ./internal/test/archtest,$(filter $(CHANGED) $(IMPORTERS),$(QUICK_PACKAGES)) $(filter $(CHANGED),$(SLOW_PACKAGES)))
test-affected: SKIP_FIRST = $(SLOW_PATTERN)
test-affected:
	@$(if $(strip $(AFFECTED)),$(SUM) --hide-summary skipped --packages "$(AFFECTED)" -- $(TESTFLAGS) -p $(JOBS),echo 'No tests are affected.')

docs-test: ## run the commands of the README and the docs in a fresh copy of the source
	$(SUM) --packages ./cmd/internal/e2e/manual -- $(TESTFLAGS)

.PHONY: site
site: ## the manual as a searchable site, in bin/site; micromamba installs MkDocs Material into MKDOCS
	scripts/site.sh '$(MKDOCS)'

python-test: program ## test the Python client against real nodes; needs pandas (PYTHON=python3)
	scripts/leftovers.sh env PYTHONDONTWRITEBYTECODE=1 $(PYTHON) -m unittest discover -t clients/python -s clients/python/tests

python-frames: program ## test the Python client with pandas, Arrow, Polars, TA-Lib and setuptools, which micromamba installs into FRAMES
	'$(FRAMES)/bin/python' -c 'import talib' 2>/dev/null || \
		micromamba create -qy -p '$(FRAMES)' -c conda-forge python=3.14 pandas polars pyarrow ta-lib 'setuptools>=77'
	'$(FRAMES)/bin/python' -c 'import pandas, polars, pyarrow, talib'
	cd clients/python && PYTHONDONTWRITEBYTECODE=1 '$(FRAMES)/bin/python' -m unittest tests.test_table tests.test_frames tests.test_calendar \
		tests.test_packaging tests.test_panels tests.test_functions tests.test_library tests.test_put_columns

TS_MODULES := clients/typescript/node_modules/.package-lock.json
%/node_modules/.package-lock.json: %/package-lock.json
	cd $* && npm ci --no-audit --no-fund --ignore-scripts

.PHONY: typescript typescript-test lint-typescript example example-test
typescript: $(TS_MODULES) ## generate the types of the TypeScript client from OpenAPI; they are committed
	cd clients/typescript && npm run generate

typescript-test: $(TS_MODULES) ## test the packed TypeScript client against a cluster; needs Node.js and nginx
	scripts/leftovers.sh go test -count=1 -vet=off -run TypeScript ./cmd/internal/e2e/api -typescript

lint-typescript: example ## ESLint and tsc on the TypeScript client and examples/screener
	cd clients/typescript && npm run lint
	cd examples/screener && ../../clients/typescript/node_modules/.bin/eslint --max-warnings 0

example: $(TS_MODULES) examples/screener/node_modules/.package-lock.json ## compile examples/screener, and bundle its page
	cd examples/screener && npm run build

example-test: example ## test examples/screener in a browser, on three nodes; needs chromium, nginx and PostgreSQL (SCREENSHOT=/tmp/page.png)
	scripts/leftovers.sh go test -vet=off -count=1 -v -timeout $(TIMEOUT) -run ScreenerExample ./cmd/internal/e2e/api -example

console: ## bundle console/src; the built files are committed
	cd console && go run .

# The tests mostly wait for timers of the page, so more of them run at a time than there are cores.
console-test: program ## check the bundle and test the console in a browser; needs Debian's chromium
	cd console && go vet ./... && $(VERBOSE) -timeout 15m -parallel 4 ./... -program ../bin/kamaitachi

console-pictures: program ## take the screenshots in docs/images
	cd console && go test -count=1 -run Pictures -program ../bin/kamaitachi -pictures ../docs/images

slowest: THRESHOLD ?= 10s
slowest: ## the tests of the last run that took long (THRESHOLD=10s)
	go run $(GOTESTSUM) tool slowest --jsonfile bin/tests.json --threshold $(THRESHOLD)

# -count=1, because go test would cache a test that passed although its program reported a race.
race: ## all tests, and the programs that they start, under the race detector (PKG=./... TIMEOUT=25m)
	@mkdir -p bin
	scripts/races.sh $(SUMMARY) --raw-command -- env CGO_ENABLED=1 go test -json -race -count=1 $(TESTFLAGS) $(PKG)

# Every test of the node and its logs runs goroutines beside each other. Of the engine's, these do.
CONCURRENT = OneMoment|DuringWrites|WhileItIsWritten|Wait|Racing|TestShardsAnswer|TestShardsFail|TestMessagesBetweenShards

race-concurrent: ## the concurrent tests of server, engine, replica and stream under the race detector
	$(MAKE) race PKG='./server/replica ./server ./server/stream'
	$(MAKE) race PKG="-run '$(CONCURRENT)' ./server/engine"

INVARIANTS = ./client ./client/internal/clienttest ./gateway ./protocol ./httpcompat/... ./internal/base/invariants ./internal/net/netloop ./internal/cluster/transport \
	./internal/data/jsonscan ./server ./internal/cluster/wire ./server/cache ./server/engine/...

invariants: ## tests in builds that poison borrowed buffers and check the engine after each write
	$(SUM) --packages '$(INVARIANTS)' -- -tags $(RELEASE_TAGS),invariants $(TESTFLAGS) -p $(JOBS)

histories: ## random histories of the engine against the oracle, many of them (CHECKS=1000 of each kind)
	$(SUM) -- -vet=off ./server/engine ./server/engine/internal/series ./server/engine/internal/derived -timeout 2h -rapid.checks $(CHECKS)

nats-server: ## build the nats-server for sharded clusters into SERVERS
	scripts/nats-server.sh '$(SERVERS)'

seaweedfs: ## install the S3 server of the long tests into SEAWEED; needs micromamba
	scripts/seaweedfs.sh '$(SEAWEED)'

torture: nats-server seaweedfs ## inject faults into clusters of real processes under load (ROUNDS=100; SEED=0 is random)
	go test ./cmd/internal/e2e/ports -run Resets -resets 10000
	scripts/leftovers.sh $(VERBOSE) -vet=off ./internal/test/torture -timeout 2h -rounds $(ROUNDS) -seed $(SEED) -etcd-away 60s

freshness: ## check that watchers are current or told while each process and link of the production guide fails (FAULTS=regexp; SEED=0 is random)
	scripts/leftovers.sh $(VERBOSE) -vet=off ./cmd/internal/e2e/fresh -timeout 30m -faults '$(or $(value FAULTS),.)' -seed $(SEED)

replay: ## replay two weeks of examples/screener behind nginx, and compare every page with SQL
	scripts/leftovers.sh $(VERBOSE) -vet=off ./cmd/internal/e2e/fresh -timeout 30m -run TwoWeeks -replay

alerts: ## check the shipped alerts and the dashboard in Prometheus, on two clusters with faults
	scripts/leftovers.sh $(VERBOSE) -vet=off ./cmd/internal/e2e/fresh -timeout 30m -run OneAlert -alerts

soak: ## run a cluster under mixed load and report leaks and growing latencies (MINUTES=1)
	go test ./internal/test/torture -run TestSoak$$ -v -timeout 0 -soak $(MINUTES)m

upgrade: nats-server ## rolling upgrades under load from the previous release, with old clients, shards, a feed, watches and a hold
	GO_TEST='$(VERBOSE)' scripts/upgrade.sh $(FROM)

torture-mutants: ## check that the torture suite catches each deliberate bug (ARGS='-only vote')
	go run ./internal/test/torture/mutants $(ARGS)

# The linker lets the simulation at a table of the runtime (internal/test/simulation/idle_test.go).
simulation: ## clusters of three voters and a non-voter in simulated time, over simulated networks, disks and clocks that fail (MINUTES=1; SEED=4711: that one again)
	@mkdir -p bin/simulation
	$(if $(filter-out 0,$(SEED)),GOMAXPROCS=1) go test -tags $(RELEASE_TAGS),simulation -ldflags='-w -checklinkname=0' -count=1 -timeout 0 -v \
		./internal/test/simulation -run Simulation -minutes $(MINUTES) -seed $(SEED) -traces $(CURDIR)/bin/simulation $(ARGS)

simulation-mutants: ## check that the simulation catches each deliberate bug (ARGS='-only vote')
	go run ./internal/test/torture/mutants -simulation $(ARGS)

fuzz: ## every fuzz target for a while (PKG=./... FUZZTIME=30s; BUDGET=600 stops after ten minutes, and the next run continues there)
	BUDGET=$(BUDGET) scripts/fuzz.sh $(FUZZTIME) $(PKG)

lint: LINTED ?= ./...
lint: ## gofmt, golangci-lint (.golangci.yml: vet, staticcheck and a few more), and the house rules
	@bad=$$(gofmt -l . | grep -v /node_modules/); test -z "$$bad" || { echo "not formatted (gofmt -w): $$bad"; exit 1; }
	$(if $(LINTED),go run $(GOLANGCI) run $(LINTED))
	go test $(TESTFLAGS) ./internal/test/archtest

lint-python: ## ruff and mypy on Python files that scripts/lint-exempt.txt does not list
	scripts/lint-python.sh

lint-console: ## ESLint and tsc on console files that scripts/lint-exempt.txt does not list; needs Node.js
	scripts/lint-console.sh

lint-workflows: ## actionlint on the GitHub Actions workflows
	actionlint .github/workflows/*.yml

vulncheck: ## known vulnerabilities that this code reaches; it needs the network
	go run $(GOVULNCHECK) ./...

check-others: ## type-check source and tests for Windows and macOS, without compiling
	go run ./internal/test/crosscheck windows/amd64 darwin/arm64

arm-test: nats-server ## test assembly's portable twins, float arithmetic and the queries for arm64, under qemu-user (PKG=./protocol)
	TIMEOUT=$(TIMEOUT) scripts/arm-test.sh $(filter-out ./...,$(PKG))

windows-test: ## test the Windows programs under Wine, which it installs on Debian (ARGS='-run Demo')
	scripts/windows-test.sh $(ARGS)

vet-others: ## go vet of everything for Windows and for macOS
	GOOS=windows GOARCH=amd64 go vet ./...
	GOOS=darwin GOARCH=arm64 go vet ./...

deploy: ## check manifests, units and images; install and start the package
	cd deploy/lint && go vet ./... && $(VERBOSE) -timeout $(TIMEOUT) ./...

release: ## archives, packages and wheels of all systems, with checksums and bills of materials, in bin/release (needs the network)
	VERSION=$$(cat internal/base/version/VERSION) COMMIT=$(COMMIT) MTIME=$$(git log -1 --format=%ct) DATE=$$(git log -1 --format=%cI) \
		$(GORELEASER) release --snapshot --clean --timeout 3h $(ARGS)
	PYTHON='$(PYTHON)' scripts/wheels.sh bin/release bin/release/kamaitachi_*/kamaitachi*
	cd bin/release && shasum -a 256 *.whl >>SHA256SUMS

.PHONY: image-test
image-test: ## build the container image without an engine, and let it serve, back up and restore the sample; installs buildah on Debian
	scripts/image-test.sh

.PHONY: wheels wheels-test
wheels: program ## Python wheels of the client, and of the program for this platform, in bin/wheels
	rm -rf bin/wheels
	PYTHON='$(PYTHON)' scripts/wheels.sh bin/wheels bin/kamaitachi

wheels-test: wheels ## install the wheels into a new environment, and run the first example of docs/guides/research.md
	scripts/wheels-test.sh bin/wheels

ci-full: ## the suites that are too long for .ci/run (PART='upgrade torture' selects parts; PART=-list names them)
	@scripts/ci-full.sh $(PART)

# The bench targets take AGAINST (a commit or a program), ONLY (names of benchmarks) and ARGS. Only bench-all changes the docs.
PEERS     ?= $(CACHE)/peers
# The commit of release 0.7.0, against which all floors are set. It is baseRelease in bench/compare.
BASE_RELEASE = ae70b3f3
WITH_PEERS = PATH="$$PATH:/usr/sbin:$(PEERS)/bin" PYTHONPATH='$(CURDIR)/clients/python'
COMPARE    = $(if $(AGAINST),other=$$(scripts/other-build.sh '$(AGAINST)') &&) $(WITH_PEERS) bin/compare \
	$(if $(AGAINST),-against "$$other") $(if $(ONLY),-only '$(ONLY)') $(ARGS)

.PHONY: bench-programs
bench-programs: program ## bin/kamaitachi, and bin/compare, which measures it against peers and other builds
	$(BUILD) ./bench/cmd/compare

bench-peers: ## install the peers of the benchmarks, from Debian and conda-forge
	scripts/bench-peers.sh '$(PEERS)'

bench-all: bench-programs nats-server ## every benchmark and floor, within 100 minutes; rewrites the published results
	$(WITH_PEERS) scripts/bench-all.sh $(BASE_RELEASE) $(ARGS)

bench: bench-programs ## this build against its peers, in about 12 minutes (AGAINST=ae70b3f3 judges the floors)
	$(COMPARE)

bench-floors: AGAINST ?= $(BASE_RELEASE)
bench-floors: bench-programs ## only the floors against release 0.7.0, without peers (ONLY=ranking,day-screener selects any rows that have one)
	$(COMPARE) -floors

.PHONY: bench-instructions
bench-instructions: AGAINST ?= $(BASE_RELEASE)
bench-instructions: ONLY ?= instructions
bench-instructions: bench-programs ## the instructions of the four scenarios and of the example's requests; fails at 3 % more than AGAINST
	@command -v valgrind >/dev/null || { echo 'valgrind is not installed; make bench-peers installs it' >&2; exit 1; }
	$(COMPARE)

bench-large: bench-programs nats-server ## the benchmarks on large data (ONLY=name ARGS='-scale 0.1' tries one)
	$(COMPARE) -large-rows

bench-trading: AGAINST ?= $(BASE_RELEASE)
bench-trading: ONLY ?= trading
bench-trading: bench-programs ## the trading day against release 0.7.0 and the peers (ONLY=trading-sse tries one)
	$(COMPARE)

bench-research: AGAINST ?= $(BASE_RELEASE)
bench-research: ONLY ?= research
bench-research: bench-programs ## panels, joins and backtests against polars and release 0.7.0, and a panel at scale (ONLY=research-join tries one)
	$(COMPARE)

bench-past: AGAINST ?= $(BASE_RELEASE)
bench-past: ONLY ?= past
bench-past: bench-programs ## past dates, panels, push, start and disk against polars and release 0.7.0 (ONLY=start tries one)
	$(COMPARE)

bench-application: AGAINST ?= $(BASE_RELEASE)
bench-application: ONLY ?= application
bench-application: bench-programs ## an application's requests against release 0.7.0 and the peers (ONLY=app-screener tries one)
	$(COMPARE)

bench-day: AGAINST ?= $(BASE_RELEASE)
bench-day: ONLY ?= day
bench-day: bench-programs ## the example's trading day against release 0.7.0 and the peers (ONLY=day-screener tries one)
	$(COMPARE)

.PHONY: bench-day-floors
bench-day-floors: AGAINST ?= $(BASE_RELEASE)
bench-day-floors: ONLY ?= day-floors
bench-day-floors: bench-programs ## the rows of the trading day that have targets of their own, and dates-library
	$(COMPARE)

.PHONY: bench-dates
bench-dates: AGAINST ?= $(BASE_RELEASE)
bench-dates: ONLY ?= dates,app-past,day-screener,day-cursor
bench-dates: bench-programs ## past dates on daily prices, the screener and its cursor, against release 0.7.0 and polars (ONLY=dates-fresh tries one)
	$(COMPARE)

bench-library: AGAINST ?= $(BASE_RELEASE)
bench-library: ONLY ?= library,app-import
bench-library: bench-programs ## the library's figures after a tick, and an import, against release 0.7.0 (ONLY=library-rsi tries one)
	$(COMPARE)

bench-own-writes: AGAINST ?= $(BASE_RELEASE)
bench-own-writes: ONLY ?= ranking-own-writes
bench-own-writes: bench-programs ## scenario 3 on three nodes, from a client that also writes, against release 0.7.0
	$(COMPARE)

.PHONY: bench-fetch
bench-fetch: ONLY ?= ranking-fetch
bench-fetch: bench-programs ## the client's CPU time for scenario 3 into Go structs, against go-redis
	$(COMPARE)

bench-scenarios: ONLY ?= period,recent,ranking,as-of,period-http,recent-http,ranking-http,as-of-http
bench-scenarios: bench-programs ## the four scenarios, native and over HTTP
	$(COMPARE)

bench-steady: ONLY ?= trading-steady
bench-steady: bench-programs ## the memory of 50,000 watches under ticks for ten minutes (ARGS='-time 1m' only tries it)
	$(COMPARE)

bench-isolation: ## small screens beside slow ones, writes beside a delete, and the size of checkpoints, in about 6 minutes
	go test -p 1 -run '^$$' -bench Isolation -benchtime 1x -timeout 30m ./cmd/internal/e2e ./server ./server/stream/checkpoint

bench-quick: bench-programs ## the four scenarios and HTTP against their peers, with short rounds (ARGS=...)
	$(COMPARE) -quick

microbench: ## the micro-benchmarks beside the hot functions (PKG=./...)
	go test -run '^$$' -bench . -benchmem $(PKG)

pictures: ## the pictures, and the benchmark tables of the docs and the READMEs, from the reports in docs/benchmarks
	go run ./docs/pictures

demo: program ## run the four scenarios on real filings in a cluster, then kill its master (ARGS=-keep or -tls)
	bin/kamaitachi demo $(ARGS)

demo-live: program ## serve a fictional market with moving prices, and print the console's URL
	bin/kamaitachi demo -live $(ARGS)

demo-sharded: program nats-server ## split a table over four shards on JetStream, then destroy and recover one (ARGS=-keep)
	bin/kamaitachi demo -shards 4 $(ARGS)

cover: ## test coverage of each function, in bin/cover.html too
	@mkdir -p bin
	go test -timeout $(TIMEOUT) -coverpkg=./... -coverprofile=bin/cover.out $(PKG)
	go tool cover -html=bin/cover.out -o bin/cover.html
	go tool cover -func=bin/cover.out

clean: ## delete bin
	rm -rf bin

clean-data: ## delete data and logs
	@! { [ -x bin/kamaitachi ] && bin/kamaitachi cluster status -running 2>/dev/null; } || \
		{ echo 'scripts/stop_cluster.sh ends it; then make clean-data'; exit 1; }
	rm -rf data logs
