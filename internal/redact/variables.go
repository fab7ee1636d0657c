package redact

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverconfig"
)

const restateEnvPrefix = "RESTATE_"

// redactEnvFile returns the redacted assignments of the variables in content that affect a server.
func (r *rewriter) redactEnvFile(content []byte) []byte {
	out := []byte("# variables\n")
	for _, assignment := range serverconfig.Assignments(content) {
		name, value, _ := strings.Cut(assignment, "=")
		out = fmt.Appendf(out, "%s=%q\n", r.replaceVariableName(name), r.redactVariable(name, value))
	}
	return out
}

// redactEnvOverrides returns a line with the redacted environment variable of each setting.
func (r *rewriter) redactEnvOverrides(settings []string) (out []byte) {
	for _, setting := range settings {
		variable := restateEnvPrefix + strings.ReplaceAll(setting, ".", "__")
		out = fmt.Appendln(out, r.replaceVariableName(variable))
	}
	return out
}

// redactVariable redacts the value of an environment variable, or of a setting in the table config.
// The server reads the result as a value of the same type.
func (r *rewriter) redactVariable(name, text string) string {
	setting := settingForVariable(name)
	value := serverconfig.ParseVariable(setting, name, text)
	isVariable := setting != name && serverconfig.LookupSetting(setting) != nil
	if !isVariable || value == any(text) || loadAllowlist().settings.forSetting(setting).allowed.MatchString(text) {
		return r.redactSettingText(setting, text)
	}
	return formatVariable(r.redactSettingValue(setting, value))
}

// formatVariable returns value in the notation of environment variables.
func formatVariable(value any) string {
	switch value := value.(type) {
	case map[string]any:
		field := func(key string) string { return key + "=" + formatVariable(value[key]) }
		return "{" + strings.Join(lists.Map(slices.Sorted(maps.Keys(value)), field), ",") + "}"
	case []any:
		return "[" + strings.Join(lists.Map(value, formatVariable), ",") + "]"
	case string:
		return strconv.Quote(value)
	}
	return fmt.Sprint(value)
}

// replaceVariableName redacts the name of an environment variable. A RESTATE_ variable keeps the
// segments that name known settings.
func (p *pseudonymizer) replaceVariableName(name string) string {
	switch {
	case name == restateEnvPrefix, loadAllowlist().placeholders["name"].allowed.MatchString(name):
		return name
	case !strings.HasPrefix(name, restateEnvPrefix):
		return p.replaceName(name)
	}
	return serverconfig.VariableForSetting(p.replaceSettingName(settingForVariable(name)))
}

// settingForVariable returns the setting that a variable sets. It returns any other name unchanged.
func settingForVariable(variable string) string {
	if variable == "RESTATE_CONFIG" {
		return "config"
	}
	return cmp.Or(serverconfig.SettingForVariable(variable), variable)
}

// redactArguments redacts the words of a command line in text. rule.name holds the argument that
// precedes text, which may be the flag whose value comes first. A program name is kept only if it
// is on the allowlist, and comes before the first flag.
func (r *rewriter) redactArguments(rule *fieldRule, text string) string {
	words := strings.Fields(text)
	previous := rule.name
	isPastProgram := false
	for i, word := range words {
		flag, value, hasValue := strings.Cut(word, "=")
		program := path.Base(word)
		switch {
		case strings.HasPrefix(flag, "--"):
			words[i] = "--" + r.replaceSettingName(flag[2:])
			if hasValue {
				words[i] += "=" + r.redactSettingText(flag[2:], value)
			}
		case word == "-c":
		case previous == "-c" && (len(words) == 1 || path.Ext(word) == ".toml"): // as opposed to the script of a shell
			words[i] = r.redactSettingText("config-file", word)
		case strings.HasPrefix(previous, "--"):
			words[i] = r.redactSettingText(previous[2:], word)
		case !isPastProgram && rule.allowed.MatchString(program):
			words[i] = program
			isPastProgram = true
		default:
			words[i] = r.replaceName(word)
		}
		isPastProgram = isPastProgram || strings.HasPrefix(word, "--")
		previous = word
	}
	return strings.Join(words, " ")
}
