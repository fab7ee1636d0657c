package linter

import (
	"fmt"
	"path"

	"restate-lint/analyze/lint"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
)

// A Config holds the configuration file that applies to one capture, and the rules to run on that
// capture.
type Config struct {
	config.Resolution
	Rules []*lint.Rule

	// capturePath and fullName are the Path and the FullName of the load.CaptureRef for which the
	// configuration was resolved.
	capturePath, fullName string
}

// Configure selects the configuration file and the rules for a capture, and caches the result.
// LintCapture calls it too. Call it for all captures before the first LintCapture, so that a
// mistake in a configuration file is found before there is any output.
//
// It returns an error if the configuration file is invalid, or if l.SelectRules fails. The caller
// can tell these apart, because cfg.File is nil if the file is invalid. It also returns an error if
// an earlier capture at another path has the same name, because suppressions and golden files are
// looked up by name.
func (l *Linter) Configure(input load.CaptureRef) (cfg Config, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if known, ok := l.configs[input.Name]; ok && (known.capturePath != input.Path || known.fullName != input.FullName) {
		return cfg, fmt.Errorf("two captures are named %q: give one another name with CaptureRef.Renamed", input.Name)
	}
	if known := l.findConfig(input.Name); known.File != nil && known.capturePath == input.Path {
		return known, nil
	}
	if l.configs == nil {
		l.configs, l.rules = make(map[string]Config), make(map[*config.File][]*lint.Rule)
	}
	if cfg.Resolution, err = l.Configs.Resolve(input.Path); err != nil {
		return cfg, err
	}
	if cfg.Rules, err = l.rulesUnder(cfg.File); err != nil {
		return cfg, err
	}
	cfg.AddCapture(input)
	cfg.capturePath, cfg.fullName = input.Path, input.FullName
	l.configs[input.Name], l.rules[cfg.File] = cfg, cfg.Rules
	return cfg, nil
}

// ConfigOf returns the configuration that Configure has cached for the named capture, or the zero
// value if there is none.
//
// An archive can be configured before it is opened. The name of a capture inside it is the
// archive's name followed by a slash and a path, and such a capture gets the archive's
// configuration.
func (l *Linter) ConfigOf(name string) Config {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.findConfig(name)
}

// findConfig is ConfigOf for a caller that holds l.mu.
func (l *Linter) findConfig(name string) Config {
	for l.configs[name].File == nil && name != path.Dir(name) {
		name = path.Dir(name)
	}
	return l.configs[name]
}

func (l *Linter) rulesUnder(file *config.File) ([]*lint.Rule, error) {
	if known, ok := l.rules[file]; ok {
		return known, nil
	} else if l.SelectRules == nil {
		return file.EnabledRules(), nil
	}
	return l.SelectRules(file)
}
