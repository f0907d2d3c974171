# `make release` builds this with the goreleaser that the Makefile names. deploy/lint checks it, and builds and installs the package in CI.
version: 2
project_name: kamaitachi
dist: bin/release

before:
  hooks: [scripts/licenses.sh bin/THIRD_PARTY_LICENSES, scripts/manual.sh bin/manual]

# The Makefile reads the tags and flags of the first build. Without -buildvcs=false, go build fails in a checkout that another user owns.
builds:
  - id: kamaitachi # everything in one program
    main: ./cmd/kamaitachi
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=false]
    tags: [grpcnotrace, arrow_json_stdlib]
    ldflags: ["-s -w -X github.com/kamaitachi/kamaitachi/internal/base/version.commit={{ .Env.COMMIT }}"]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    mod_timestamp: "{{ .Env.MTIME }}"
  - id: server # for packages and images: without an etcd of its own and the peers of benchmarks, a third smaller
    main: ./cmd/kamaitachi
    binary: kamaitachi
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=false]
    tags: [grpcnotrace, arrow_json_stdlib, slim]
    ldflags: ["-s -w -X github.com/kamaitachi/kamaitachi/internal/base/version.commit={{ .Env.COMMIT }}"]
    goos: [linux]
    goarch: [amd64, arm64]
    mod_timestamp: "{{ .Env.MTIME }}"

archives:
  - ids: [kamaitachi]
    formats: [tar.gz]
    format_overrides: [{goos: windows, formats: [zip]}]
    wrap_in_directory: true
    files: [LICENSE, NOTICE, {src: bin/THIRD_PARTY_LICENSES, strip_parent: true}, {src: bin/manual, dst: .},
      conf/*.ini, deploy/prometheus/*, deploy/grafana/*]

nfpms:
  - id: packages
    ids: [server]
    package_name: kamaitachi
    formats: [deb, rpm]
    vendor: Kamaitachi
    maintainer: Kamaitachi <kamaitachi@localhost>
    description: A distributed, durable cache for financial time series, such as filings and prices.
    license: Apache-2.0
    section: database
    bindir: /usr/bin
    mtime: "{{ .Env.DATE }}"
    dependencies: [systemd]
    contents:
      - {src: internal/sys/units/kamaitachi*, dst: /usr/lib/systemd/system/, file_info: {mode: 0644}}
      - {src: deploy/package/sysusers.conf, dst: /usr/lib/sysusers.d/kamaitachi.conf, file_info: {mode: 0644}}
      - {src: deploy/package/node.ini, dst: /etc/kamaitachi/node.ini, type: config|noreplace, file_info: {mode: 0644}}
      - {src: deploy/package/gateway.ini, dst: /etc/kamaitachi/gateway.ini, type: config|noreplace, file_info: {mode: 0644}}
      - {src: bin/manual, dst: /usr/share/doc/kamaitachi, type: tree}
      - {src: LICENSE, dst: /usr/share/doc/kamaitachi/copyright, file_info: {mode: 0644}}
      - {src: NOTICE, dst: /usr/share/doc/kamaitachi/NOTICE, file_info: {mode: 0644}}
      - {src: bin/THIRD_PARTY_LICENSES, dst: /usr/share/doc/kamaitachi/THIRD_PARTY_LICENSES, file_info: {mode: 0644}}
    scripts:
      postinstall: deploy/package/postinstall.sh
      preremove: deploy/package/preremove.sh

snapshot:
  version_template: "{{ .Env.VERSION }}"

checksum:
  name_template: SHA256SUMS

sboms:
  - artifacts: binary
    documents: ["{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}.sbom.json"]
    ids: [kamaitachi]
    cmd: go
    args: [run, "github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0", bin, -json, -output, "$document", "$artifact"]

changelog:
  disable: true
release:
  disable: true
