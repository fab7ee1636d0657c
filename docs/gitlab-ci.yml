# A job for a repository with captures in captures/, and their golden files in goldens/.
golden:
  image: golang:1.26
  variables:
    LINTER_REPOSITORY: https://github.com/OWNER/restate-lint.git
    LINTER_COMMIT: COMMIT # a commit hash: another version may report other findings
  script:
    - git clone --quiet "$LINTER_REPOSITORY" .restate-lint
    - git -C .restate-lint checkout --quiet "$LINTER_COMMIT"
    - go build -C .restate-lint -o restate-lint .
    - .restate-lint/restate-lint golden check --format text --format junit=golden.xml captures/...
  artifacts:
    when: always
    paths: [golden.xml]
    reports: {junit: golden.xml}
