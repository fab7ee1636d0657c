# These jobs gate nothing: see .ci/measure.
name: measure
on:
  schedule:
    - cron: "17 4 * * 0"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  measure:
    runs-on: ubuntu-latest
    timeout-minutes: 270
    strategy:
      fail-fast: false
      matrix:
        step: [sweeps, properties, fuzzing, benchmarks, tables, upgrades, faults, absences, guide, repository, capture, scenarios]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the benchmarks build the previous release
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install --yes busybox iproute2 nftables
      - run: mkdir "$RUNNER_TEMP/evidence"
      - name: Run as root, for network namespaces and mounts
        run: sudo --preserve-env env "PATH=$PATH" REQUIRE_TOOLS=1 EVIDENCE="$RUNNER_TEMP/evidence" .ci/measure ${{ matrix.step }}
      - name: Keep the counterexamples of properties and fuzz targets
        if: failure()
        run: sudo git ls-files -z --others --exclude-standard | sudo tar --null --files-from=- -cf "$RUNNER_TEMP/evidence/counterexamples.tar"
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: evidence-${{ matrix.step }}
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore
