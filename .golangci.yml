# What "make lint" holds the code to. The import rules are in docs/internals/packages.md, and test/repo checks them.
version: "2"

run:
  build-tags: [e2e, interop, timing, long, lint]

linters:
  default: none
  enable:
    - errorlint
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - staticcheck
    - unconvert
    - unused
    - usetesting
    - wastedassign
  settings:
    usetesting: {os-mkdir-temp: false} # the path of a socket has to be short
    errorlint: {comparison: false, asserts: false} # io.EOF of a reader is compared as io says
    staticcheck:
      checks: [all, -ST1000, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008]
  exclusions:
    generated: strict
    presets: [std-error-handling]
    rules:
      - path: token/key_test.go
        text: SA9005 # that a key marshals to nothing is what the test shows

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
