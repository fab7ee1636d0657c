package redact

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// redactJSON appends the redacted form of value to out. rule applies to value itself, and fields
// has the rules for nested fields.
func (r *rewriter) redactJSON(out []byte, value gjson.Result, fields ruleSet, rule *fieldRule) []byte {
	r.depth++
	defer func() { r.depth-- }()
	switch {
	case !r.chargeWork(1) || r.depth > maxJSONDepth:
		return append(out, "null"...)
	case rule.structure == "SECRET" && value.Str == serverconfig.Redacted:
		return append(out, value.Raw...)
	case rule.structure == "SECRET" && rule.keyRule == nil:
		return append(out, `"secret"`...)
	case value.IsObject():
		return r.redactObject(out, value, fields, rule)
	case value.IsArray():
		return r.redactArray(out, value, fields, rule)
	case value.Type == gjson.String:
		return appendString(out, value, r.redactString(rule, value.Str))
	case value.Type == gjson.Number && !rule.allowNumbers:
		return append(out, '0')
	}
	return append(out, value.Raw...)
}

// variantFields list objects whose kind is the name of one of their fields, such as Node or emptyDir. An
// unknown field in them loses its name and its value, but stays.
var variantFields = []string{"nodes", "volumes", "extraVolumes"}

func (r *rewriter) redactObject(out []byte, object gjson.Result, fields ruleSet, rule *fieldRule) []byte {
	settingName := sync.OnceValue(func() string { return object.Get("key").Str + object.Get("name").Str })
	out = append(out, '{')
	object.ForEach(func(key, inner gjson.Result) bool {
		name := key.Str
		childRule := cmp.Or(fields[rule.name+"."+key.Str], fields[key.Str])
		switch {
		case rule.structure == "SECRET" && documents.IsSecretName(name):
			name = r.pseudonym("secret", key.Str)
			childRule = rule.forElement(key.Str)
		case rule.keyRule != nil && !isFixedFieldOf(rule, childRule):
			name = r.redactString(rule.keyRule, key.Str)
			childRule = rule.forElement(key.Str)
		case childRule == nil && slices.Contains(variantFields, rule.name):
			r.omittedFields++
			name, inner, childRule = r.replaceName(name), gjson.Parse("null"), denyAll
		case childRule == nil:
			r.omittedFields++
			return true
		case name == "value": // the sibling "key" or "name" identifies the setting
			childRule = childRule.forElement(settingName())
		}
		if out[len(out)-1] != '{' {
			out = append(out, ',')
		}
		out = append(appendString(out, key, name), ':')
		switch childRule {
		case loadAllowlist().manifests["environment"]:
			out = r.redactEnvironment(out, rule.name, inner)
		case loadAllowlist().manifests["data"]:
			out = r.redactConfigMap(out, object.Get("metadata.name").Str, inner)
		case loadAllowlist().manifests["key"]:
			out = gjson.AppendJSONString(out, r.replaceConfigMapKey(configMapKey{object.Get("name").Str, inner.Str}))
		default:
			out = r.redactJSON(out, inner, fields, childRule)
		}
		return r.chargeWork(0)
	})
	return append(out, '}')
}

// isFixedFieldOf reports whether the rule child is listed in the allowlist under a name of the form
// "PARENT.FIELD", where PARENT is the name of the rule parent. Such a field keeps its name even if
// the other keys of its object are redacted. child may be nil.
func isFixedFieldOf(parent, child *fieldRule) bool {
	return child != nil && strings.HasPrefix(child.name, parent.name+".")
}

func (r *rewriter) redactArray(out []byte, array gjson.Result, fields ruleSet, rule *fieldRule) []byte {
	out = append(out, '[')
	rule = rule.forElement(rule.name)
	array.ForEach(func(_, element gjson.Result) bool {
		if out[len(out)-1] != '[' {
			out = append(out, ',')
		}
		if element.IsObject() {
			out = append(out, '\n')
		}
		out = r.redactJSON(out, element, fields, rule)
		if rule.structure == "ARGUMENT" {
			rule = rule.forElement(element.Str) // the next argument may be the value of this flag
		}
		return r.chargeWork(0)
	})
	return append(out, ']')
}

// appendString appends redacted to out as a JSON string. If original has a control character or
// invalid UTF-8, so does the result.
func appendString(out []byte, original gjson.Result, redacted string) []byte {
	out = gjson.AppendJSONString(out, redacted)
	if strings.ContainsFunc(original.Raw, func(r rune) bool { return r < ' ' }) {
		out = slices.Insert(out, len(out)-1, '\x01')
	}
	if !utf8.ValidString(original.Raw) {
		out = slices.Insert(out, len(out)-1, '\xff')
	}
	return out
}

// redactString returns text if rule allows it, and otherwise its redacted form according to
// rule.structure.
func (r *rewriter) redactString(rule *fieldRule, text string) string {
	if text == "" || rule.allowed.MatchString(text) {
		return text
	}
	if rule.structure != "" && rule.structure != "DOCUMENT" && !r.chargeWork(len(text)) {
		return ""
	}
	switch rule.structure {
	case "ADDRESS":
		return r.replaceAddressList(text)
	case "NODEADDRESS":
		text = strings.TrimSpace(text)
		return keepInvalid(text, r.replaceAddressList(text), snapshots.IsAddress)
	case "LOCATION":
		return keepInvalid(text, r.replaceEach(strings.TrimSpace(text), "."), isLocation)
	case "SEMVER":
		return r.replaceRelease(rule, text)
	case "SINK":
		if target, ok := strings.CutPrefix(text, "service://"); ok {
			return "service://" + r.replaceEach(target, "/")
		}
	case "DOCUMENT":
		if strings.HasPrefix(text, "{") && json.Valid([]byte(text)) {
			return string(r.redactJSON(nil, gjson.Parse(text), loadAllowlist().fields, denyAll))
		}
	case "MESSAGE":
		redacted := cmp.Or(r.redactMessage(loadAllowlist().toolMessages, text), "not shown")
		// keep the length of a truncated message, which may not list every node
		if len(text) >= evidence.UntimedErrorLength {
			redacted += strings.Repeat(".", max(evidence.UntimedErrorLength-len(redacted), 0))
		}
		return redacted
	case "SETTING":
		return r.redactVariable(rule.name, text)
	case "SETTINGNAME":
		return r.replaceSettingName(text)
	case "NUMBERS":
		return redactProtobuf(rule.name, text)
	case "FILE":
		return r.replacePath(text)
	case "MOUNT":
		return r.replaceMount(text)
	case "PROBE":
		return r.replaceProbe(text)
	case "IMAGE":
		return r.replaceImage(rule, text)
	case "VARIABLE":
		name, value, hasValue := strings.Cut(text, "=")
		if !hasValue {
			return r.replaceVariableName(name)
		}
		return r.replaceVariableName(name) + "=" + r.redactVariable(name, value)
	case "ARGUMENT":
		return r.redactArguments(rule, text)
	case "CONTENT":
		if content, err := r.redactTOML([]byte(text)); err == nil {
			return string(content)
		}
		if invalid := serverconfig.ParseInvalidText(text); invalid != nil {
			return r.redactInvalidTOML(invalid)
		}
		return r.redactVariable(rule.name, text)
	}
	return r.replaceName(text)
}

// keepInvalid returns redacted, the replacement of text. It spoils it if it is valid although text is not.
func keepInvalid(text, redacted string, isValid func(string) bool) string {
	if isValid(redacted) && !isValid(text) {
		return redacted + " invalid"
	}
	return redacted
}

func isLocation(text string) bool {
	_, err := cluster.ParseLocation(text)
	return err == nil
}

// replaceRelease drops the build metadata of a semantic version, and replaces a pre-release that rule
// does not allow.
func (p *pseudonymizer) replaceRelease(rule *fieldRule, text string) string {
	release, err := cluster.ParseRelease(text)
	if err != nil {
		return p.replaceName(text)
	}
	if !rule.allowed.MatchString(release.String()) {
		release.Pre = p.pseudonym("name", release.Pre)
	}
	return release.String()
}
