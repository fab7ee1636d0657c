# Runs the action on the test data. For other repositories, see docs/github-workflow.yml.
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
      - uses: actions/checkout@v7

      - name: Check a capture
        id: check
        uses: ./.github/actions/check
        with:
          captures: internal/testing/testdata/exports/healthy-3node-1.7.12
          arguments: --fail-on=warning
          sarif: restate-lint.sarif
      - name: Upload the findings to code scanning
        if: always() && steps.check.outputs.sarif != ''
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: ${{ steps.check.outputs.sarif }}
          category: restate-lint

      - name: Compare captures with their golden files
        if: always()
        uses: ./.github/actions/check
        with:
          command: golden check
          captures: internal/testing/testdata/exports/...
          arguments: --dir=golden/testdata
