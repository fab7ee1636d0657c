package redact

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// redactTOML redacts the configuration file of a server. It returns an error if content is not one.
func (r *rewriter) redactTOML(content []byte) ([]byte, error) {
	// enforces the size limits that the TOML decoder lacks
	if serverconfig.ParseFile(text.FromBytes("restate.toml", content), content) == nil {
		return nil, errors.New("not a server configuration")
	}
	var table map[string]any
	if err := toml.Unmarshal(content, &table); err != nil {
		return nil, err
	}
	return toml.Marshal(r.redactSettingValue("", table))
}

// redactInvalidTOML returns a configuration that is invalid too, and has only the node name of config.
func (r *rewriter) redactInvalidTOML(config *serverconfig.Server) string {
	out := fmt.Sprintf("node-name = %q\nroles = ", r.redactSettingText("node-name", string(config.NodeName)))
	syntax := config.SyntaxError
	if syntax.IsAtPlaceholder {
		return out + "${ROLES}\n"
	}
	// A report counts equal mistakes as one problem. So each gets its own key, which is defined twice.
	key := r.pseudonym("name", syntax.Problem+wording.If(syntax.Offset == 0, " in line 1"))
	return out + "[]\n" + strings.Repeat(key+" = 0\n", 2)
}

// redactSettingValue redacts a decoded TOML value. setting is its full dotted name, or "" for the
// whole file.
func (r *rewriter) redactSettingValue(setting string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		table := make(map[string]any)
		for _, written := range slices.Sorted(maps.Keys(value)) {
			name := r.replaceSettingKey(setting, written)
			table[name] = r.redactSettingValue(strings.TrimPrefix(setting+"."+name, "."), value[written])
		}
		return table
	case []any:
		return lists.Map(value, func(element any) any { return r.redactSettingValue(setting, element) })
	case string:
		return r.redactSettingText(setting, value)
	case bool:
		return value
	}
	if text := fmt.Sprint(value); r.redactSettingText(setting, text) != text {
		return 0
	}
	return value
}

// redactSettingText redacts the string value of a setting. The value of a setting that may be
// secret is dropped, whatever its form. An invalid value stays invalid, so that the copy has the
// same findings.
func (r *rewriter) redactSettingText(setting, text string) string {
	known, rule := serverconfig.LookupSetting(setting), loadAllowlist().settings.forSetting(setting)
	isValid := func(text string) bool { return known == nil || !known.Rejects(text) }
	switch {
	case neverSecretPattern().MatchString(text):
		return text
	case documents.IsSecretName(setting):
		return "secret"
	case rule.structure == "VALID" && isValid(text):
		return text
	case known != nil && strings.Contains(known.Type, "|") && known.SuggestValue(text, false) != "":
		return text // another spelling of a choice
	case setting == "config", setting == "config-file", setting == "base-dir": // compared with mounts
		return r.replaceMount(text)
	case setting == "log-filter" && !strings.Contains(text, "["):
		return r.replaceLogFilter(text)
	case known != nil && known.Type == "entries of addresses" && !strings.HasPrefix(text, `["`):
		return keepInvalid(text, strings.Join(lists.Map(strings.Split(text, ","), r.replaceAddressEntry), ","), isValid)
	}
	isValidNow := func(text string) bool { return known == nil || !known.In(cluster.NewestKnownRelease()).Rejects(text) }
	return keepInvalid(text, keepInvalid(text, r.redactString(rule, text), isValid), isValidNow)
}

// replaceAddressEntry redacts an entry of a list such as advertised-addresses. These lists are not
// in places.txt, so that the capture script withholds them: it cannot tell a location from a user.
func (p *pseudonymizer) replaceAddressEntry(entry string) string {
	prefix, address := serverconfig.CutLocation(entry)
	if location, ok := strings.CutSuffix(prefix, "@"); ok {
		prefix = p.replaceEach(location, ".") + "@"
	}
	return prefix + p.replaceAddress(address)
}

// neverSecretPattern matches values that cannot be secrets, including those that servers print in
// place of one.
var neverSecretPattern = text.LazyRegexp(`^(?:null|true|false|<REDACTED>|\[\])$`)

var (
	filterWordPattern = text.LazyRegexp(`[^,=\s]+`)
	logLevelPattern   = text.LazyRegexp(`^(?i:error|warn|info|debug|trace|off|[0-5])$`)
)

// replaceLogFilter keeps the levels in a filter such as warn,restate=info.
func (p *pseudonymizer) replaceLogFilter(filter string) string {
	return filterWordPattern().ReplaceAllStringFunc(filter, func(word string) string {
		if logLevelPattern().MatchString(word) {
			return word
		}
		return p.replaceName(word)
	})
}

// replaceSettingName redacts each segment of a full dotted setting name.
func (p *pseudonymizer) replaceSettingName(name string) string {
	table := ""
	for part := range strings.SplitSeq(name, ".") {
		table = strings.TrimPrefix(table+"."+p.replaceSettingKey(table, part), ".")
	}
	return table
}
