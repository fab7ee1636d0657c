# yaml-language-server: $schema=https://goreleaser.com/static/schema.json
version: 2
project_name: restate-lint

before:
  hooks:
    - .ci/release-files {{ if not .IsSnapshot }}{{ .Version }}{{ end }}

# Reproducible builds: no paths, and only the timestamp of the commit.
builds:
  - env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w -X restate-lint/internal/commands.commit={{ .FullCommit }}"]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    formats: [tar.gz]
    format_overrides:
      - goos: windows
        formats: [zip]
    builds_info:
      mtime: "{{ .CommitDate }}"
    files:
      - src: README.md
        info: &info
          mtime: "{{ .CommitDate }}"
      - src: .release-files/*
        strip_parent: true
        info: *info

checksum:
  name_template: checksums.txt
  algorithm: sha256

changelog:
  use: git
  sort: asc
