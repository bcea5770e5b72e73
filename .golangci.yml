# What "make lint" holds the code to. The import rules are those of docs/architecture.md.
version: "2"

run:
  build-tags: [e2e, interop, timing, long, lint]
  timeout: 20m # the first run on a slow machine compiles everything

linters:
  default: none
  enable:
    - depguard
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
    depguard:
      rules:
        bytes:
          files: ["**/moq/wire/**", "**/moq/address/**", "**/internal/text/**", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/moqmesh/moqmesh/moq/wire, github.com/moqmesh/moqmesh/internal/text$]
          deny: &effects
            - {pkg: net$, desc: the rows of state and bytes open no socket}
            - {pkg: net/http, desc: the rows of state and bytes open no socket}
            - {pkg: os, desc: the rows of state and bytes touch no file}
        state:
          files: ["**/moq/*.go", "**/moq/route/*.go", "**/cluster/peers/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/moqmesh/moqmesh/moq/wire$, github.com/moqmesh/moqmesh/moq/address$, github.com/moqmesh/moqmesh/moq/route$, github.com/moqmesh/moqmesh/internal/backoff$, github.com/moqmesh/moqmesh/internal/gate$, github.com/moqmesh/moqmesh/internal/text$]
          deny: *effects
        token:
          files: ["**/token/*.go", "!$test"]
          list-mode: strict
          allow: [$gostd, github.com/golang-jwt/jwt/v5, github.com/MicahParks/jwkset, github.com/moqmesh/moqmesh/internal/text$]
          deny: *effects
        engine:
          files: ["**/moq/session/**", "!$test"]
          list-mode: strict
          allow: [$gostd, golang.org/x/time/rate, github.com/moqmesh/moqmesh/moq$, github.com/moqmesh/moqmesh/moq/wire, github.com/moqmesh/moqmesh/moq/session, github.com/moqmesh/moqmesh/moq/route$, github.com/moqmesh/moqmesh/internal/gate$, github.com/moqmesh/moqmesh/internal/timing$]
        transport:
          files: ["**/moq/transport/**", "**/moq/client/**", "!$test"]
          deny:
            - {pkg: github.com/moqmesh/moqmesh/relay, desc: imports point down}
            - {pkg: github.com/moqmesh/moqmesh/token, desc: a transport carries credentials and does not read them}
        connection:
          files: ["**/moq/transport/**", "!**/moq/transport/deprecated.go", "!$test"]
          deny:
            - {pkg: github.com/moqmesh/moqmesh/moq/session$, desc: a transport makes connections (moq/session/core) and knows no protocol}
        relay:
          files: ["**/relay/**", "**/internal/**", "!$test"]
          deny:
            - {pkg: github.com/moqmesh/moqmesh/cmd, desc: imports point down}
            - {pkg: github.com/moqmesh/moqmesh/bench, desc: imports point down}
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
