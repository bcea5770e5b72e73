# What "make lint" holds the additions to. It runs in the copy, where they compile, and reports only on them.
version: "2"

run:
  timeout: 20m

linters:
  default: none
  enable: [errcheck, errorlint, govet, ineffassign, misspell, staticcheck, unconvert, unused, wastedassign]
  exclusions:
    rules:
      - path-except: moqmesh_
        text: .

formatters:
  enable: [gofmt]
