# bcm: `make run` starts a whole grid on this machine, `make test` tests it.
# Both do the set-up they need; steps that have nothing new to do are skipped.

SHELL     := /bin/bash
GO        ?= go
COMMIT    := $(shell git describe --always --exclude='*' --dirty=.dirty 2>/dev/null)
VERSION   ?= $(shell cat VERSION)$(if $(COMMIT),+$(COMMIT))
LDFLAGS   := -s -w -X main.version=$(VERSION)
STAMPS    := .stamps
TOOLS     := $(CURDIR)/$(STAMPS)/tools
LINT      := $(TOOLS)/golangci-lint
LINT_V    := v2.16.0
HAVE_NPM  := $(shell command -v npm >/dev/null 2>&1 && echo yes)
UI_SOURCE := $(shell find ui/src ui/public -type f 2>/dev/null) $(wildcard ui/*.ts ui/*.json ui/index.html *.md docs/*.md docs/*/*.md)

# Where make install puts the program, and what make dist builds.
PREFIX    ?= /usr/local
DIST      ?= dist
ARCHES    ?= amd64 arm64
GO_SOURCE  = $(shell find . \( -name node_modules -o -name '.?*' -o -name '*_test.go' \) -prune -o -name '*.go' -print)

# Programs and tests are compiled with the same options, so that each package is compiled once.
# The linker would drop the data for debuggers anyway, and the API has no use for gin's MessagePack.
export CGO_ENABLED := 0
export GOFLAGS     += -trimpath -buildvcs=false -gcflags=all=-dwarf=false -tags=nomsgpack
BUILD = GOGC=400 $(GO) build -ldflags '$(LDFLAGS)'

# A make that runs jobs side by side already would warn about a second number.
TWO_JOBS = $(if $(findstring jobserver,$(MAKEFLAGS)),,--jobs=2)

ifneq ($(shell uname -s),Linux)
ifneq ($(filter run test% sweep soak bench% install,$(MAKECMDGOALS)),)
$(error A grid needs Linux: run this in a virtual machine, such as Lima or WSL. "go build ./cmd/bcm" makes the command line for this computer)
endif
endif

.PHONY: all build packages install dist deb run test test-heavy test-release test-systems test-all sweep
.PHONY: race-programs soak minio garage docker-compose postgresql s3-servers check fix ui gen bench bench-proxy clean

all: build

## build: the binaries, the console inside
build:
	@echo "compiling the programs; the first time takes a few minutes"
	@$(MAKE) --no-print-directory $(TWO_JOBS) ui packages
	@$(BUILD) -o bin/ ./cmd/...

# Most packages don't contain the console, so they are compiled while npm installs and builds that.
packages:
	@$(BUILD) ./cluster/plan ./agent/backup/kopia ./cmd/bcm/cli

# A separate rule, so that "sudo make install" after "make build" compiles nothing as root.
bin/bcm: $(GO_SOURCE) $(UI_SOURCE) go.mod VERSION
	@$(MAKE) --no-print-directory ui
	@$(BUILD) -o bin/ ./cmd/bcm
	@touch $@

## install: the program, man pages, systemd units and configuration, below PREFIX
install: bin/bcm
	@PREFIX='$(PREFIX)' DESTDIR='$(DESTDIR)' deploy/install.sh

BUILD_DIST = VERSION='$(VERSION)' LDFLAGS='$(LDFLAGS)' TOOLS='$(TOOLS)' OUT='$(DIST)' ARCHES='$(ARCHES)' deploy/dist/build.sh

## dist: packages, archives, a container image, checksums and SBOMs, and the command line for macOS and Windows
dist: ui $(TOOLS)/nfpm $(TOOLS)/cyclonedx-gomod $(TOOLS)/ociimage
	@$(BUILD_DIST) deb rpm archive image sbom clients

## deb: only the Debian package for this machine
deb: ARCHES = $(shell $(GO) env GOHOSTARCH)
deb: ui $(TOOLS)/nfpm
	@$(BUILD_DIST) deb

# The tools of make dist have their versions in deploy/dist/go.mod.
$(TOOLS)/nfpm: PACKAGE = github.com/goreleaser/nfpm/v2/cmd/nfpm
$(TOOLS)/cyclonedx-gomod: PACKAGE = github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
$(TOOLS)/ociimage: PACKAGE = ./ociimage
$(TOOLS)/ociimage: $(wildcard deploy/dist/ociimage/*.go)
$(TOOLS)/nfpm $(TOOLS)/cyclonedx-gomod $(TOOLS)/ociimage: deploy/dist/go.mod
	@mkdir -p $(TOOLS)
	GOBIN=$(TOOLS) $(GO) -C deploy/dist install $(PACKAGE)
	@touch $@

## run: a grid of three managers, two backup managers and two storages, until Ctrl-C
run: build
	@exec bin/bcm dev --data-dir .dev

RUN_TESTS = PATH="$$PATH:$(TOOLS)" BCM_TEST_PROGRAMS='$(CURDIR)/bin' exec .ci/test $(TOOLS)/runner $@
FOR_LONG_TESTS = $(STAMPS)/system-all s3-servers postgresql build $(TOOLS)/runner $(TOOLS)/nfpm

## test: the quick tests, with a real grid and a browser; ends with a line that counts them
test:
	@$(MAKE) --no-print-directory $(TWO_JOBS) $(STAMPS)/system-quick build # installs while it compiles
	@$(MAKE) --no-print-directory --silent $(TOOLS)/runner
	@$(RUN_TESTS)

## test-heavy: the other tests of CI: faults, further servers, the simulation, the race detector
test-heavy: $(STAMPS)/system-heavy minio garage build $(TOOLS)/runner
	@$(RUN_TESTS)

## test-release: what every release passes, or one PART=grids of it; a part that has passed doesn't run again
test-release: $(FOR_LONG_TESTS)
	@$(RUN_TESTS) '$(PART)'

## test-systems: QEMU, Ceph, Samba, NFS, Patroni, Docker, Ansible and more, or one AREA=ceph; recorded likewise
test-systems: $(FOR_LONG_TESTS) docker-compose
	@$(RUN_TESTS) '$(AREA)'

## test-all: these two
test-all:
	@$(MAKE) --no-print-directory --keep-going --jobs=1 test-release test-systems

## sweep: new seeds, large sizes, real disks, the race detector and the fuzzers in turns, for TIME=60m
sweep: $(FOR_LONG_TESTS)
	@$(RUN_TESTS) '$(TIME)'

race-programs:
	@CGO_ENABLED=1 $(BUILD) -race -o $(STAMPS)/race/ ./cmd/bcm ./cmd/sesamsim

## soak: the simulation, for TIME=30m, for SEED=7 [SEEDS=20], or for STEPS='…'; needs root
soak:
	@GOGC=400 $(GO) build -tags simulation,nomsgpack -ldflags '-s -w -checklinkname=0' -o $(STAMPS)/simulation/ ./cmd/bcm ./cmd/sesamsim ./internal/test/soak
	@$(STAMPS)/simulation/soak $(if $(TIME),-time $(TIME)) $(if $(SEED),-seed $(SEED)) $(if $(SEEDS),-seeds $(SEEDS)) -steps '$(STEPS)'

$(TOOLS)/runner: $(wildcard internal/test/testenv/*.go internal/test/testenv/runner/*.go)
	@$(BUILD) -o $@ ./internal/test/testenv/runner
	@touch $@

## check: what a change must pass before it is looked at
check: $(LINT)
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	 [ -z "$$unformatted" ] || { echo "not formatted (make fix):"; echo "$$unformatted"; exit 1; }
	$(GO) vet ./...
	for system in darwin/arm64 windows/amd64; do \
	  GOOS=$${system%/*} GOARCH=$${system#*/} $(BUILD) -o /dev/null ./cmd/bcm || exit; done
	$(GO) -C deploy/dist test ./...
	$(GO) tool staticcheck ./...
	$(LINT) run
	$(GO) test -count=1 ./internal/test/structure
ifeq ($(HAVE_NPM),yes)
	@$(MAKE) --no-print-directory $(STAMPS)/npm
	cd ui && npm run --silent typecheck && npm run --silent lint
endif

## fix: what can be mended by itself
fix: $(LINT)
	gofmt -w $$(git ls-files '*.go')
	$(LINT) run --fix
ifeq ($(HAVE_NPM),yes)
	@$(MAKE) --no-print-directory $(STAMPS)/npm
	cd ui && npm run --silent format
endif

## ui: the console; without npm the binary says how to get it
ifeq ($(HAVE_NPM),yes)
ui: $(STAMPS)/ui
else
ui:
	@echo "npm was not found: building without the web console (install Node.js 26 or newer and run make again)"
endif

$(STAMPS)/npm: ui/package-lock.json
	@mkdir -p $(STAMPS)
	cd ui && npm ci --no-audit --no-fund --loglevel=error
	@touch $@

$(STAMPS)/ui: $(STAMPS)/npm $(UI_SOURCE)
	cd ui && npm run --silent build
	@touch $@

# What the tests use of the system. As root it is installed, else named.
$(STAMPS)/system-%: .ci/system
	@mkdir -p $(STAMPS)
	@.ci/system $* && touch $@

# The S3 servers for the tests of buckets; those on the PATH come first. MinIO takes a quarter of an
# hour to compile, so make test-heavy only installs conda-forge's build, if micromamba is there.
MINIO_PACKAGE  := minio-server==2025.01.20.14.49.07
MINIO_MODULE   := github.com/minio/minio@v0.0.0-20260212201848-7aac2a2c5b7c
GARAGE_PACKAGE := garage==2.2.0
VERSITYGW      := github.com/versity/versitygw/cmd/versitygw@v1.12.0
have_tool       = PATH="$$PATH:$(TOOLS)" command -v $(1) >/dev/null

minio: PACKAGE = $(MINIO_PACKAGE)
garage: PACKAGE = $(GARAGE_PACKAGE)
docker-compose: PACKAGE = docker-compose==5.5.1
minio garage docker-compose:
	@mkdir -p $(TOOLS)
	@$(call have_tool,$@) || { command -v micromamba >/dev/null && echo "installing $@" && \
	   micromamba create --yes --quiet --prefix $(TOOLS)/conda-$@ --channel conda-forge '$(PACKAGE)' && \
	   ln -sf conda-$@/bin/$@ $(TOOLS)/$@; } || \
	 echo "$@ is not installed, so its tests will be skipped; see docs/contributing/testing.md"

# The newest PostgreSQL, beside the distribution's.
postgresql:
	@test -d $(TOOLS)/conda-$@ || \
	 micromamba create --yes --quiet --prefix $(TOOLS)/conda-$@ --channel conda-forge 'postgresql==18.6' || \
	 echo "PostgreSQL 18 is not installed, so its tests will be skipped"

## s3-servers: MinIO, Garage and versitygw, for the tests of buckets
s3-servers: minio garage
	@$(call have_tool,minio) || GOBIN=$(TOOLS) $(GO) install $(MINIO_MODULE)
	@$(call have_tool,versitygw) || GOBIN=$(TOOLS) $(GO) install $(VERSITYGW)

$(LINT):
	@mkdir -p $(TOOLS)
	GOBIN=$(TOOLS) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(LINT_V)

## gen: what is generated from the API's description; leaves nothing changed when all is in step
gen: $(STAMPS)/npm
	$(GO) test ./api/openapi -run Descriptions -update # the comments of JSON fields, for the document
	$(GO) test ./api -run Document -update # without the command line, which needs the client
	$(GO) generate ./api/client
	$(GO) test ./internal/test/structure -run MapOfPackages -update
	cd ui && npm run --silent gen

bin/bcmbench: $(GO_SOURCE) go.mod
	@$(BUILD) -o bin/ ./internal/test/bcmbench

## bench-proxy: the proxy to SEP sesam servers beside nginx
bench-proxy: build bin/bcmbench
	@bin/bcmbench -only proxy -rounds 9 -length 2s -mib 512

## bench: figures beside the goals; takes some minutes
bench: build bin/bcmbench
	@bin/bcmbench

## clean: all that was built, and the grid that make run left
clean:
	rm -rf bin dist $(STAMPS) ui/node_modules .dev
	find ui/dist -mindepth 1 ! -name .gitkeep -delete 2>/dev/null || true
