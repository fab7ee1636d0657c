# A tag such as v0.1.0 makes a release of that commit.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the list of changes
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: .ci/run tests
      - run: go run github.com/goreleaser/goreleaser/v2@v2.20.7 release --clean
        env:
          GITHUB_TOKEN: ${{ github.token }}
