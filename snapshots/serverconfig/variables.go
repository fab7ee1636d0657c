package serverconfig

import (
	"bytes"
	"strings"
)

// A variable is one of the environment, or a flag. Its value is unknown if it comes from elsewhere, or a part of it.
type variable struct {
	name, value string
	unknown     bool
	at          int64
}

// prefix begins the variables that are settings.
const prefix = "RESTATE_"

// fileVariable names the configuration file.
const fileVariable = "RESTATE_CONFIG"

// otherVariables are those that servers read though they belong to all programs. They win over the others, and over the file.
var otherVariables = map[string]string{"MEMORY_LIMIT": "rocksdb-total-memory-size", "RUST_LOG": "log-filter", "HTTP_PROXY": "http-proxy", "NO_PROXY": "no-proxy"}

// longestName bounds the name of a variable. Those of settings have up to 80 characters.
const longestName = 200

// settingOf is the setting that a variable sets; empty for any other variable.
func settingOf(variable string) string {
	name, ok := strings.CutPrefix(variable, prefix)
	if !ok || variable == fileVariable || len(name) > longestName {
		return otherVariables[variable]
	}
	return strings.ToLower(strings.NewReplacer("__", ".", "_", "-").Replace(name))
}

// VariableOf is the variable that sets a setting.
func VariableOf(setting string) string {
	return prefix + strings.ToUpper(strings.NewReplacer(".", "__", "-", "_").Replace(setting))
}

// ReadNames reads the settings that variables set, given nothing but the names of these. It returns nil for any other text.
func ReadNames(names []byte) (settings []string) {
	for field := range bytes.FieldsSeq(names) {
		name := string(field)
		if !strings.HasPrefix(name, prefix) || strings.Contains(name, "=") {
			return nil
		}
		settings = append(settings, settingOf(name))
	}
	return settings
}

// parse reads the value for a setting; nil if it is not known. Flags, and variables that stand for one, need no quotes and no brackets.
func (v variable) parse(setting string) any {
	if v.unknown {
		return nil
	}
	value, known := parse(v.value), Find(setting)
	likeFlag := known != nil && (strings.HasPrefix(v.name, "--") || strings.Contains(known.Flag, "variable"))
	if !likeFlag || !known.Refuses(value) {
		return value
	}
	if known.isList() {
		return parse("[" + v.value + "]")
	}
	return v.value
}
