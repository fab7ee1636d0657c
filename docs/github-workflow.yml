# A workflow for a repository with captures in captures/, and their golden files in goldens/.
name: captures
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 5 * * *"
permissions:
  contents: read

jobs:
  export:
    if: github.event_name == 'schedule'
    runs-on: self-hosted # a runner that has restatectl, and reaches the cluster
    timeout-minutes: 10
    permissions:
      contents: write
    outputs:
      commit: ${{ steps.commit.outputs.commit }}
    steps:
      - uses: actions/checkout@v5
      - name: Export the metadata
        run: sh export-metadata.sh http://HOST:5122 captures/prod
      - name: Commit the export
        id: commit
        run: |
          git config user.name "github-actions[bot]"
          git config user.email "github-actions[bot]@users.noreply.github.com"
          git add captures
          git diff --cached --quiet || git commit --message "captures: export prod"
          git push
          echo "commit=$(git rev-parse HEAD)" >> "$GITHUB_OUTPUT"

  # A push with the workflow's token starts no new run, so this run checks the export.
  check:
    needs: export
    if: ${{ !cancelled() && needs.export.result != 'failure' }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          ref: ${{ needs.export.outputs.commit || github.sha }}
      - uses: actions/checkout@v5
        with:
          repository: OWNER/restate-lint # a private repository also needs a token
          ref: COMMIT # a full commit hash: another version may report other findings
          path: .restate-lint
      - uses: actions/setup-go@v6
        with:
          go-version-file: .restate-lint/go.mod
          cache-dependency-path: .restate-lint/go.sum

      - name: Check the captures
        uses: ./.restate-lint/.github/actions/check
        with:
          captures: captures/...
          arguments: --fail-on=never # the golden files decide whether the job fails

      - name: Compare captures with their golden files
        id: golden
        if: always()
        uses: ./.restate-lint/.github/actions/check
        with:
          command: golden check
          captures: captures/...
      # This accepts everything. If the check did not find a golden file, follow its advice instead.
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
