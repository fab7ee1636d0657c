package commands

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/golden/config"
	"restate-lint/rules"
	"restate-lint/rules/spelling"
)

// matching are the rules that some patterns mean, each once.
func matching(all []*lint.Rule, patterns []string) (meant []*lint.Rule, err error) {
	for _, pattern := range patterns {
		some, err := rules.Matching(all, pattern)
		if err != nil {
			return nil, err
		}
		meant = append(meant, slices.DeleteFunc(slices.Clone(some), func(rule *lint.Rule) bool { return slices.Contains(meant, rule) })...)
	}
	return meant, nil
}

// selectedRules are the rules that a command runs: those of its profile and configuration, or those of --rule, without those of --skip.
func (c *call) selectedRules(profile *analyze.Profile, file *config.File) ([]*lint.Rule, error) {
	selected, err := matching(rules.All(), c.StringSlice("rule"))
	if err != nil {
		return nil, usagef("--rule: %v", err)
	} else if selected == nil {
		selected = file.Chosen(profile)
	}
	skipped, err := matching(rules.All(), c.StringSlice("skip"))
	if err != nil {
		return nil, usagef("--skip: %v", err)
	}
	selected = slices.DeleteFunc(selected, func(rule *lint.Rule) bool { return slices.Contains(skipped, rule) })
	if len(selected) == 0 {
		return nil, usagef("the flags, profile and configuration leave no rule to run")
	}
	return selected, nil
}

func profileFlag(usage string) cli.Flag {
	return &cli.StringFlag{Name: "profile", Usage: usage + strings.Join(new(config.File).ProfileNames(), ", ") + ", or a `NAME` from the configuration"}
}

// profile is the one that a command was asked for, or that of the configuration; nil for none, and without a profileFlag.
func (c *call) profile(file *config.File) (*analyze.Profile, error) {
	if !c.IsSet("profile") {
		if findFlag(c.Command, "profile") == nil {
			return nil, nil
		}
		return file.FindProfile(file.Profile.Is), nil
	}
	name := c.String("profile")
	profile := file.FindProfile(name)
	if profile == nil {
		names := file.ProfileNames()
		return nil, usagef("--profile: %q is not a profile%s; there are %s", name, spelling.DidYouMean(name, names), strings.Join(names, ", "))
	}
	return profile, nil
}

// reportFlags say which findings a report shows, and which ones fail. More flags follow them.
func reportFlags(fails string, more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		choiceFlag("fail-on", fails+" on findings of this severity and above", "error", "warning", "note", "never"),
		choiceFlag("show", "print findings of this severity and above", "warning", "note", "error"),
		toggle("all", "print every finding in full, including notes"),
		toggle("show-suppressed", "print suppressed findings too; they never count"),
		colourFlag(),
	}, more...)
}

// chosen are the thresholds of a run: those of the flags that were given, then of the profile, then the flags' defaults.
type chosen struct {
	failOn, show    lint.Severity
	requireComplete bool
}

func (c *call) thresholds(profile *analyze.Profile) chosen {
	t := chosen{severityOf(c.String("fail-on")), severityOf(c.String("show")), c.Bool("require-complete")}
	if profile != nil && !c.IsSet("fail-on") {
		t.failOn = severityOf(profile.FailOn)
	}
	if profile != nil && !c.IsSet("require-complete") {
		t.requireComplete = profile.RequireComplete
	}
	if c.Bool("all") && !c.IsSet("show") {
		t.show = lint.Note
	} else if profile != nil && !c.IsSet("show") {
		t.show = severityOf(profile.Show)
	}
	return t
}

const never = lint.Error + 1

func severityOf(word string) lint.Severity {
	severity, err := lint.ParseSeverity(word)
	if err != nil {
		return never
	}
	return severity
}
