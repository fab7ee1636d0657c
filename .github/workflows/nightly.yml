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
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: | # the script pins the linters
            go.sum
            .ci/nightly
      - run: sudo apt-get update && sudo apt-get install --yes busybox iproute2 nftables prometheus python3-venv
      - name: Run as root, for network namespaces and mounts
        run: sudo --preserve-env env "PATH=$PATH" REQUIRE_TOOLS=1 .ci/nightly
      - name: Keep the counterexamples of properties and fuzz targets
        if: failure()
        run: sudo git ls-files -z --others --exclude-standard | sudo tar --null --files-from=- -cf "$RUNNER_TEMP/counterexamples.tar"
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: counterexamples
          path: ${{ runner.temp }}/counterexamples.tar
