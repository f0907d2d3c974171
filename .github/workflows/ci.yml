name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Choose .ci/run for a change, and the parts of ci-full otherwise
        id: list
        shell: bash
        run: |
          case $GITHUB_EVENT_NAME in
          push | pull_request) echo .ci/run ;;
          *) scripts/ci-full.sh -list | sed 's|^|scripts/ci-full.sh |' ;;
          esac | jq -Rnr '"commands=" + ([inputs] | tojson)' >>"$GITHUB_OUTPUT"

  test:
    name: ${{ matrix.command }}
    needs: plan
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # includes compiling the dependencies
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    container:
      image: golang:1.27-bookworm
      options: --init --privileged # the fault tests need FUSE and network namespaces
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build the previous release
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Continue with the corpus of the last fuzz run
        if: endsWith(matrix.command, ' fuzz')
        uses: actions/cache/restore@v4
        with:
          path: ~/.cache/kamaitachi/fuzz
          key: fuzz-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: fuzz-
      - run: bash ${{ matrix.command }}
      - name: Keep the corpus of the fuzz targets, also after a failure
        if: always() && endsWith(matrix.command, ' fuzz')
        uses: actions/cache/save@v4
        with:
          path: ~/.cache/kamaitachi/fuzz
          key: fuzz-${{ github.run_id }}-${{ github.run_attempt }}

  platform:
    name: ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30 # includes compiling the dependencies
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    env:
      CGO_ENABLED: "0"
      GOFLAGS: -buildvcs=false -trimpath
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          check-latest: true
      - run: go build -o bin/ ./cmd/...
      - run: go test -short -vet=off ./internal/sys/durable ./internal/sys/oserr ./internal/net/goloop ./server/engine/internal/rank ./internal/query/expr
      - run: go test -short -vet=off -v -timeout 20m ./cmd/internal/e2e/platform -programs "$GITHUB_WORKSPACE/bin"

  vulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          check-latest: true # findings in the standard library depend on its patch release
      - run: make vulncheck
