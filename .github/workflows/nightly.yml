name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          cache-dependency-path: | # the script pins the linters
            go.sum
            .ci/nightly
      - run: sudo apt-get update && sudo apt-get install --yes prometheus python3-venv wine wine64
      - run: REQUIRE_TOOLS=1 EVIDENCE="$RUNNER_TEMP/evidence" .ci/nightly
      - name: Keep the captures and server logs of scenarios that failed or were not run
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: evidence
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore

  main-job:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: go build -o "$RUNNER_TEMP/restate-lint.exe" .
      - run: .ci/main-job "$RUNNER_TEMP/main-job" "$RUNNER_TEMP/restate-lint.exe"
