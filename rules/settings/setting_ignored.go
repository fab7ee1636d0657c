package settings

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// SettingIgnored reports that Restate silently ignores a setting in restate.toml.
var SettingIgnored = &lint.Rule{
	ID:       "setting-ignored",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.ServerConfigs},
	WithModel: diagnosis.Checks{
		Run:        checkSettingIgnored,
		RunPartial: reportIgnoredLiveSettings,
	},
}

func checkSettingIgnored(pass *diagnosis.Pass) {
	reported := make(map[string]bool)
	for _, config := range pass.Capture.Configs {
		release := releaseForConfig(pass, config)
		if config.Mounted || !requireKnownRelease(pass, release) {
			continue // a mounted file is checked with its container
		}
		requireAllSources(pass, config)
		for setting := range config.All() {
			name := serverconfig.IgnoredPrefix(setting, release)
			if name != "" && !config.IsSetInFile(setting) {
				name = setting // environment variables have no TOML tables
			}
			if name != "" && !reported[name] {
				reported[name] = true
				pass.Report(ignoredSettingFinding(pass, config, name))
			}
		}
	}
	reportIgnoredLiveSettings(pass)
}

// reportIgnoredLiveSettings reports the settings that running nodes have customized, and that the
// target of an upgrade or a rollback does not read. It skips what a configuration file shows,
// because only the file tells whether a renamed setting is written with its former name.
func reportIgnoredLiveSettings(pass *diagnosis.Pass) {
	s, target := pass.Capture, pass.Target()
	if s.Live == nil || target.IsZero() || !requireKnownRelease(pass, target) {
		return
	}
	var names []string
	reports := make(map[string][]*evidence.Setting)
	for i := range s.Live.Settings {
		setting := &s.Live.Settings[i]
		name, node := serverconfig.IgnoredPrefix(setting.Key, target), s.Nodes.Get(setting.Node)
		if name == "" || node == nil || serverconfig.IgnoredPrefix(setting.Key, node.Release) != "" ||
			!serverconfig.IsCustomized(setting.Key, node.Release, setting.HasValue) {
			continue
		}
		if reports[name] == nil {
			names = append(names, name)
		}
		reports[name] = append(reports[name], setting)
	}
	for _, name := range names {
		renamed := serverconfig.SuggestName(name, target)
		if slices.ContainsFunc(s.Configs, func(c *serverconfig.Server) bool { return c.Has(name) || renamed != "" && c.Has(renamed) }) {
			continue
		}
		nodes := lists.Map(reports[name], func(setting *evidence.Setting) cluster.NodeID { return setting.Node })
		f := newIgnoredSettingFinding(name, name, target)
		f.Observed, f.Pos = "configured on "+wording.JoinAnd(slices.Compact(slices.Sorted(slices.Values(nodes)))), reports[name][0].Pos()
		f.Actions = advice.New(actions.Inspect, "Check that the cluster can run without {}.", name)
		if renamed != "" {
			f.Observed += "; running nodes report this name even if their configuration has the former one"
			f.Actions = advice.New(actions.EditConfiguration, "Make sure that the configuration for Restate {} sets {}, which is its name for {}.", target, renamed, name)
		}
		pass.Report(f)
	}
}

// newIgnoredSettingFinding returns a finding, without position and actions, for a setting that
// release does not read. written is the operator's spelling of the setting.
func newIgnoredSettingFinding(setting, written string, release cluster.Release) lint.Finding {
	f := lint.Finding{
		Subject:  lint.SettingSubject(phrases.SubjectPart(setting)),
		Title:    fmt.Sprintf("Restate %v ignores the setting %s", release, written),
		Expected: "a setting that Restate reads",
		Why:      "The server runs as if the setting were absent.",
	}
	if known := serverconfig.LookupSetting(setting); known != nil && known.Since.Compare(release) > 0 {
		f.Why = fmt.Sprintf("Only Restate %v and later read this setting.", known.Since)
	} else if known != nil {
		f.Why = "Only older releases read this setting."
		if strings.HasPrefix(setting, "experimental-") {
			f.Severity, f.Why = lint.Note, "The experiment that this setting enabled has ended."
		}
	}
	return f
}

// ignoredSettingFinding returns the finding for a setting that the server's release does not read.
func ignoredSettingFinding(pass *diagnosis.Pass, config *serverconfig.Server, setting string) lint.Finding {
	written, release := config.Spelling(setting), releaseForConfig(pass, config)
	f := newIgnoredSettingFinding(setting, written, release)
	f.Pos, f.Actions = config.Pos(setting), advice.New(actions.EditConfiguration, "Remove {} from {}.", written, path.Base(config.Pos(setting).File.String()))
	known := serverconfig.LookupSetting(setting)
	if known != nil && known.Since.Compare(release) > 0 {
		f.Actions = advice.New(actions.ChooseRelease, "Upgrade to Restate {} or later, or remove {}.", known.Since, written)
	}
	renamed := serverconfig.SuggestName(setting, release)
	isTable := config.Get(setting) == nil && config.IsSetInFile(setting)
	instead := config.SpellingLike(renamed, setting)
	if renamed != "" && isTable == (serverconfig.LookupSetting(renamed).Type == "table") && instead != written &&
		(isTable || !config.Has(renamed)) {
		f.Actions = advice.New(actions.EditConfiguration, "Replace {} with {}.", written, instead)
	} else if setting == "common" {
		f.Actions = advice.New(actions.EditConfiguration, "Move the settings in [common] to the top level of the file, and spell their names with hyphens.")
	}
	if assumed := pass.Snapshot.Nodes == nil && cmp.Or(pass.Target(), config.Release()).IsZero(); assumed &&
		known != nil && !known.Until.IsZero() {
		f.Actions[0].Do = slices.Concat(message.New("Restate {} still reads this setting, "+
			"so specify your release with --target-version. For {}:",
			known.Until, release), f.Actions[0].Do)
	}
	return f
}

// releaseForConfig returns the Restate release that runs, or will run, with config. In order of
// preference, that is the upgrade target, the release that config names, that of the node with the
// same name, and that of the cluster.
func releaseForConfig(pass *diagnosis.Pass, config *serverconfig.Server) cluster.Release {
	s := pass.Capture
	if release := cmp.Or(pass.Target(), config.Release()); !release.IsZero() {
		return release
	}
	if s.Nodes != nil && config.NodeName != "" {
		if named := s.Nodes.Registered(func(node *snapshots.Node) bool { return node.Name == config.NodeName }); len(named) == 1 {
			return named[0].Release
		}
	}
	if s.Nodes == nil {
		return cluster.NewestKnownRelease() // no cluster exists yet, so assume the newest release
	}
	return s.Release().Exact()
}
