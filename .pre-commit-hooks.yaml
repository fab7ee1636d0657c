# Hooks for pre-commit. The first two look at what lies below captures. For others, set "args: [DIR/...]" and "files: ^DIR/" where
# they are used. The third one checks the configuration of servers; "files:" names more, such as Kubernetes manifests.
- id: restate-lint
  name: restate-lint check
  description: check captures of Restate cluster metadata
  language: golang
  entry: restate-lint check
  args: [captures/...]
  files: &captures '^(captures|goldens)/|(^|/)\.restate-lint\.yaml$'
  pass_filenames: false
- id: restate-lint-golden
  name: restate-lint golden check
  description: hold captures of Restate cluster metadata against their accepted reports
  language: golang
  entry: restate-lint golden check
  args: [captures/...]
  files: *captures
  pass_filenames: false
- id: restate-lint-config
  name: restate-lint check of configurations
  description: check restate.toml and compose files before they are deployed
  language: golang
  entry: restate-lint check --fail-on warning
  files: '(^|/)(restate[^/]*\.toml|(docker-)?compose[^/]*\.ya?ml)$'
