# An example: captures of clusters are kept in a repository together with their accepted reports. Elsewhere, the action is
#
#   uses: OWNER/restate-lint/.github/actions/check@v0.1.0
#
# A commit in the place of the tag cannot be moved, and the action then builds exactly that.
name: captures
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
  security-events: write # for SARIF

jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5

      - name: Check a capture
        id: check
        uses: ./.github/actions/check
        with:
          snapshots: snapshots/testdata/captures/healthy-3node-1.7.12
          arguments: --fail-on=warning
          sarif: restate-lint.sarif
      - name: Show the findings among the alerts of the repository
        if: always() && steps.check.outputs.sarif != ''
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: ${{ steps.check.outputs.sarif }}
          category: restate-lint

      - name: Hold captures against their accepted reports
        if: always()
        uses: ./.github/actions/check
        with:
          command: golden check
          snapshots: snapshots/testdata/captures/...
          arguments: |
            --dir=golden/testdata
            --pending=pending
      - name: Keep what would be accepted, for golden review --pending
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: pending-goldens
          path: pending
          if-no-files-found: ignore
