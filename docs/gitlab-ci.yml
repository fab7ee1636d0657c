# A job for a repository with captures in captures/, and their golden files in goldens/.
golden:
  image: golang:1.27
  variables:
    LINTER_REPOSITORY: https://github.com/OWNER/restate-lint.git
    LINTER_COMMIT: COMMIT # a commit hash: another version may report other findings
  cache: # the build takes a minute, so keep the program, even if the check fails
    key: restate-lint-$LINTER_COMMIT
    paths: [.restate-lint-$LINTER_COMMIT]
    when: always
  script:
    - git clone --quiet "$LINTER_REPOSITORY" .restate-lint
    - git -C .restate-lint checkout --quiet "$LINTER_COMMIT"
    - |
      if ! [ -s ".restate-lint-$LINTER_COMMIT" ] || ! "./.restate-lint-$LINTER_COMMIT" --version 2>/dev/null; then
        go build -C .restate-lint -o restate-lint .
        mv .restate-lint/restate-lint ".restate-lint-$LINTER_COMMIT"
      fi
    - ./.restate-lint-$LINTER_COMMIT golden check --format text --format junit=golden.xml captures/...
  artifacts:
    when: always
    paths: [golden.xml]
    reports: {junit: golden.xml}
