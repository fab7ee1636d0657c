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
          arguments: --fail-on=never # the golden files decide whether the job fails
          sarif: restate-lint.sarif
      - name: Upload the findings to code scanning
        if: always() && steps.check.outputs.sarif != ''
        uses: github/codeql-action/upload-sarif@v4
        with:
          sarif_file: ${{ steps.check.outputs.sarif }}
          category: restate-lint

      - name: Compare captures with their golden files
        id: golden
        if: always()
        uses: ./.restate-lint/.github/actions/check
        with:
          command: golden check
          captures: captures/...
      - name: Save the changes to the golden files, for git apply
        if: failure() && steps.golden.outputs.exit-code == '1'
        run: |
          "$RUNNER_TEMP/restate-lint/restate-lint" golden accept --force --allow-new-errors --prune captures/...
          git add goldens
          git diff --cached goldens > goldens.patch
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: goldens.patch
          path: goldens.patch
          if-no-files-found: ignore
