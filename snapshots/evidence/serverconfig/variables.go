package serverconfig

import (
	"bytes"
	"strings"
)

// A variable is an environment variable or a command-line flag. unknown is set if all or part of
// its value is only determined at run time. offset is its byte offset in the source.
type variable struct {
	name, value string
	unknown     bool
	offset      int64
	// partial is "" unless value contains a reference that is never expanded, which makes the value
	// wrong whatever its other references expand to. partial is then a copy of value with "…" in place
	// of those other references.
	partial string
}

// envPrefix is the prefix of the environment variables that set Restate settings.
const envPrefix = "RESTATE_"

// configFileVariable is the environment variable that holds the path of the configuration file.
const configFileVariable = "RESTATE_CONFIG"

// genericVariables maps the unprefixed environment variables that servers read to their settings.
// They take precedence over RESTATE_ variables and over the file.
var genericVariables = map[string]string{
	"MEMORY_LIMIT": "rocksdb-total-memory-size",
	"RUST_LOG":     "log-filter",
	"HTTP_PROXY":   "http-proxy",
	"NO_PROXY":     "no-proxy",
}

// maxVariableNameLength bounds the length of a variable's name. Real settings need up to 80
// characters.
const maxVariableNameLength = 200

// SettingForVariable returns the name of the setting that an environment variable sets, or "" if it
// sets none.
func SettingForVariable(variable string) string {
	name, ok := strings.CutPrefix(variable, envPrefix)
	if !ok || variable == configFileVariable || len(name) > maxVariableNameLength {
		return genericVariables[variable]
	}
	return strings.ToLower(strings.NewReplacer("__", ".", "_", "-").Replace(name))
}

// VariableForSetting returns the environment variable that sets a setting:
// "worker.cleanup-interval" becomes RESTATE_WORKER__CLEANUP_INTERVAL.
func VariableForSetting(setting string) string {
	return envPrefix + strings.ToUpper(strings.NewReplacer(".", "__", "-", "_").Replace(setting))
}

// ParseVariableNames parses a whitespace-separated list of RESTATE_ variable names without values,
// and returns the settings that they set. It returns nil for any other text.
func ParseVariableNames(names []byte) (settings []string) {
	for field := range bytes.FieldsSeq(names) {
		if !bytes.HasPrefix(field, []byte(envPrefix)) || bytes.Contains(field, []byte("=")) {
			return nil
		}
		settings = append(settings, SettingForVariable(string(field)))
	}
	return settings
}

// parseFor parses the variable's value for setting, and returns nil if the value is unknown. Flags,
// and variables that are parsed like flags, need no quotes around strings and no brackets around
// lists.
func (v variable) parseFor(setting string) any {
	if v.unknown {
		if v.partial == "" {
			return nil
		}
		v.value = v.partial
	}
	value := parseEnvValue(v.value)
	known := LookupSetting(setting)
	if known == nil {
		return value
	}
	likeFlag := strings.HasPrefix(v.name, "--") || strings.Contains(known.Flag, "variable")
	if !likeFlag || !known.Rejects(value) {
		return value
	}
	if known.isChoiceList() {
		return parseEnvValue("[" + v.value + "]")
	}
	return v.value
}

// ParseVariable returns the value that a server reads from an environment variable or a flag that
// sets setting. It has one of the types that Setting.Rejects takes.
func ParseVariable(setting, name, value string) any {
	return variable{name: name, value: value}.parseFor(setting)
}
