# A workflow for a repository with captures in captures/, and their golden files in goldens/.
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
      - uses: actions/checkout@v5
        with:
          repository: OWNER/restate-lint # a private repository also needs a token
          ref: main # a commit hash pins the version
          path: .restate-lint
      - uses: actions/setup-go@v6
        with:
          go-version-file: .restate-lint/go.mod
          cache-dependency-path: .restate-lint/go.sum

      - name: Check the captures
        id: check
        uses: ./.restate-lint/.github/actions/check
        with:
          captures: captures/...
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
        uses: ./.restate-lint/.github/actions/check
        with:
          command: golden check
          captures: captures/...
          arguments: --pending=pending
      - name: Upload the pending golden files, for golden review --pending
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: pending-goldens
          path: pending
          if-no-files-found: ignore
