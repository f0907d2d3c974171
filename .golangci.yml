# Few linters, all green: `make lint` and CI run them. A finding is mended, or excused in one line with a reason.
version: "2"

run:
  timeout: 20m

linters:
  default: none
  enable:
    - errcheck
    - gosec # what it finds and stays is explained below
    - govet
    - ineffassign
    - misspell
    - revive
    - staticcheck # with gosimple and stylecheck in it
    - unused
  settings:
    errcheck:
      exclude-functions:
        - (*github.com/schollz/progressbar/v3.ProgressBar).Finish
        - (*github.com/schollz/progressbar/v3.ProgressBar).Set
        - (*github.com/schollz/progressbar/v3.ProgressBar).Set64
        - (*net/http.Server).Serve # returns at shutdown
        - (*os.Process).Kill # the process may have ended
        # On a connection that is closed; the next read or write says so.
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
    gosec:
      excludes:
        - G103 # unsafe: the engine and the codecs read chunks without copies, under the invariants build and the race detector
        - G104 # that is errcheck
        - G115 # conversions of integers: lengths from outside are checked against named limits, and every decoder is fuzzed
        - G304 # paths are those of the operator's configuration and command line
    misspell:
      ignore-rules: [betwen, levle] # tests of what is suggested for them
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
          arguments: [{allow-types-before: "*testing.T,testing.TB"}]
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: [disableChecksOnMethods] # those of an interface say no more than it does
        - name: increment-decrement
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unreachable-code
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: archtest
        - -ST1003 # names are ours: ID, but Id in a name of the reference
        - -QF* # they are other ways to say it, and no faults
        - -ST1016 # receivers: revive
  exclusions:
    generated: strict
    presets: [std-error-handling] # Close, Flush, Fprint and the like, mostly while another error is on its way
    rules:
      - text: Error return value of .[\w.]*\.(close|closeFiles|stop|Stop|Shutdown). is not checked
        linters: [errcheck] # ours that end something, as Close
      - text: Error return value is not checked
        linters: [errcheck] # a receive from a channel of errors, which says that something is over
      - path: _test\.go|internal/test/|cmd/internal/e2e/
        linters: [errcheck, gosec] # what a test does not look at does not matter to it
      - text: G404 # of these no secret is made; secrets come from crypto/rand
        path: ^bench/|^internal/(telemetry/(reqtrace|traceparent)|cluster/(registry|transport|wire))/|^server/(engine|stream/checkpoint)/
        linters: [gosec]
      - text: G(204|702) # programs that run this program, or one that their command line names; ps with a number
        path: ^bench/|^internal/term/child/|^cmd/internal/cli/(demo|localcluster|localnats)/
        linters: [gosec]
      - text: G101 # the name of a variable, and what every hash begins with
        path: ^client/credentials\.go|^cmd/internal/cli/flags\.go|^internal/security/auth/secret\.go
        linters: [gosec]
      - text: G(401|505) # Redis names scripts by SHA-1
        path: ^bench/internal/redis/lua\.go
        linters: [gosec]
      - text: G203 # a curve of figures, without text of others
        path: ^bench/compare/chart\.go
        linters: [gosec]
      - text: G202 # names of tables and columns are quoted
        path: ^ingest/formats/sqlitedb/
        linters: [gosec]
      - text: G402 # where -insecure-skip-verify asks for it
        path: ^internal/security/certs/
        linters: [gosec]
      - text: G704 # the request's URL is replaced by the one that the operator has configured
        path: ^internal/telemetry/reqtrace/collector.go
        linters: [gosec]
      - text: G703 # the file of the history is the one that the user's environment names
        path: ^cmd/internal/cli/shell/
        linters: [gosec]
      - text: G306 # certificates and man pages are there for everybody to read
        path: ^internal/security/certs/|^cmd/internal/cli/manpages/
        linters: [gosec]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
