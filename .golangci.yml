version: "2"
run:
  build-tags: [live, bench]
linters:
  default: standard
  enable:
    - bodyclose
    - errorlint
    - gocritic
    - gosec
    - misspell
    - nilerr
    - revive
    - unconvert
    - unparam
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - (io/fs.File).Close
        - (io.ReadCloser).Close
    gosec:
      excludes:
        - G104 # errcheck already reports unchecked errors
        - G115 # conversions are checked where the number is read
        - G304 # reading files that the user names is what the tool is for
        - G602 # does not see earlier bounds checks
        - G703 # as G304
    gocritic:
      disabled-checks: [ifElseChain, offBy1]
    staticcheck:
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022]
  exclusions:
    rules:
      - path: _test\.go
        linters: [gosec, errcheck, unparam, revive, wastedassign]
      - path: internal/testing/testcluster/
        linters: [gosec, unparam]
      - path: internal/testing/livecluster/
        linters: [gosec, errcheck]
formatters:
  enable: [gofmt]
