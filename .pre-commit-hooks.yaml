# Hooks for pre-commit. The first two check the captures under captures/; for another directory, set
# "args: [DIR/...]". They always run, because pre-commit matches no pattern against deleted files.
# The third checks server configuration files; override "files:" to add others, such as Kubernetes
# manifests. Your own "args:" replace --fail-on=warning, so repeat it if warnings should fail.
- id: restate-lint
  name: restate-lint check
  description: check captures of Restate cluster metadata
  language: golang
  entry: restate-lint check
  args: [captures/...]
  always_run: true
  pass_filenames: false
- id: restate-lint-golden
  name: restate-lint golden check
  description: compare captures of Restate cluster metadata with their golden files
  language: golang
  entry: restate-lint golden check
  args: [captures/...]
  always_run: true
  pass_filenames: false
- id: restate-lint-config
  name: restate-lint check of configurations
  description: check restate.toml and compose files before they are deployed
  language: golang
  entry: restate-lint check --skip-unrelated
  args: [--fail-on=warning]
  files: '(^|/)(restate[^/]*\.toml|(docker-)?compose[^/]*\.ya?ml)$'
