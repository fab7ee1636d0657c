package redact

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pelletier/go-toml/v2"
	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protowire"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// A rewriter makes texts of a capture ready to be shared.
type rewriter struct {
	*names
	leftOut int // fields that are not listed
	depth   int // of the value at hand
	work    int
}

const (
	// mostWork bounds the time that a capture takes. A value counts 1, and so does a byte of a text that is taken apart. The largest log metadata
	// that Restate can send needs less than half of it.
	mostWork = 12 << 20
	// deepest bounds how far values may lie in each other. Those of Restate have a dozen levels.
	deepest = 32
	// large documents keep their size, in bytes: they may be too large for Restate.
	large = 4 << 20
	// mostSaid bounds what is looked at of a message, in bytes.
	mostSaid = 64 << 10
)

// spend counts work, and reports whether it may be done. If not, nothing is shared.
func (r *rewriter) spend(work int) bool {
	r.work += work
	return r.work <= mostWork
}

var jsonStart = regexp.MustCompile(`^[{[]`)

// file rewrites a file as what the program takes it for. It returns nothing for a file of which it reads nothing.
func (r *rewriter) file(f load.Text) (*load.Text, error) {
	source := text.FromBytes(f.Name, f.Content)
	reader := snapshots.NewReader("")
	reader.File(source, "", false)
	s := reader.Snapshot()
	gaps := slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Source == "" })
	out := &load.Text{Name: r.names.file(f.Name)}
	r.spend(100)
	var err error
	start := bytes.TrimLeft(f.Content, " \t\r\n\ufeff")
	isJSON := slices.ContainsFunc(s.Documents, func(d *documents.Document) bool { return d.Kind != documents.SnapshotRepository }) ||
		s.Manifest != nil || f.Name == load.Databases || len(s.Documents) > 0 && jsonStart.Match(start)
	switch {
	case len(start) == 0: // an empty file says that there was nothing
	case len(s.ServerLogs) > 0:
		out.Content, err = r.log(source, s.ServerLogs)
	case isJSON:
		out.Content = r.documents(f.Content)
		if lost := len(f.Content) - len(out.Content); len(f.Content) > large && lost > 0 {
			out.Content = append(out.Content, bytes.Repeat([]byte(" "), lost)...)
		}
	case len(s.DeploymentFiles) > 0:
		out.Content, err = r.manifests(f.Content)
	case len(s.Configs) > 0:
		out.Content, err = r.toml(f.Content)
	case len(s.Overridden) > 0:
		for _, setting := range s.Overridden {
			out.Content = fmt.Appendln(out.Content, r.variable("RESTATE_"+strings.ReplaceAll(setting, ".", "__")))
		}
	case len(s.Listings) > 0 || len(s.Documents) > 0:
		out.Content = r.listing(f.Content)
	case len(s.Observations) > 0 && !bytes.HasPrefix(start, []byte("WARNING")):
		out.Content = nodes(s.Observations)
	case len(gaps) > 0 && gaps[0].Null:
		out.Content = []byte("null\n")
	case len(s.Observations) > 0 || len(gaps) > 0 && !gaps[0].Damaged:
		out.Content = fmt.Appendln(nil, r.message(listed().complaints, string(f.Content)))
	case len(gaps) > 0:
		out.Content = []byte("unreadable\n")
	default:
		return nil, nil
	}
	return out, err
}

// documents rewrites JSON documents that follow each other, with what is damaged between them.
func (r *rewriter) documents(content []byte) (out []byte) {
	for rest := content; ; {
		rest = bytes.TrimLeft(rest, " \t\r\n\ufeff")
		decoder := json.NewDecoder(bytes.NewReader(rest))
		var next json.RawMessage
		switch {
		case len(rest) == 0 || !r.spend(10):
			return out
		case bytes.IndexByte([]byte(",]}"), rest[0]) >= 0: // behind a damaged row
			out, rest = append(out, rest[0], '\n'), rest[1:]
			continue
		case decoder.Decode(&next) == nil && next[0] != '"' && next[0] != '-' && (next[0] < '0' || next[0] > '9'):
			out, rest = append(r.value(out, gjson.ParseBytes(next), listed().fields, unlisted), '\n'), rest[decoder.InputOffset():]
			continue
		case rest[0] != '{' && rest[0] != '[':
			out = append(out, "text\n"...)
		default:
			whole, brackets, sound := closed(rest)
			rest = rest[sound:]
			out = r.value(out, gjson.ParseBytes(whole), listed().fields, unlisted)
			out = out[:max(len(out)-len(brackets), 0)]
			if row, inArray := bytes.CutSuffix(brackets, []byte("]")); inArray && bytes.Contains(rest, []byte("\n{")) {
				out = append(append(append(out, '!'), row...), ",\n"...) // the next row may be sound
			}
		}
		at := bytes.Index(rest, []byte("\n{"))
		if at < 0 {
			return out
		}
		rest = rest[at:]
	}
}

// closed returns the sound beginning of a damaged document, with the brackets behind it that it needs.
func closed(document []byte) (whole, brackets []byte, sound int64) {
	decoder := json.NewDecoder(bytes.NewReader(document))
	for {
		token, err := decoder.Token()
		if err != nil || len(brackets) > deepest {
			break
		}
		switch token {
		case json.Delim('{'):
			brackets = append(brackets, '}')
		case json.Delim('['):
			brackets = append(brackets, ']')
		case json.Delim('}'), json.Delim(']'):
			brackets = brackets[:len(brackets)-1]
		}
		sound = decoder.InputOffset()
	}
	slices.Reverse(brackets)
	whole = slices.Concat(document[:sound], brackets)
	if !gjson.ValidBytes(whole) { // it ends behind the name of a field
		whole = slices.Concat(document[:sound], []byte(":null"), brackets)
	}
	return whole, brackets, sound
}

// value rewrites a value with the fields of a section.
func (r *rewriter) value(out []byte, v gjson.Result, fields list, at *place) []byte {
	r.depth++
	defer func() { r.depth-- }()
	switch {
	case !r.spend(1) || r.depth > deepest:
		return append(out, "null"...)
	case at.apart == "SECRET" && at.keys == nil:
		return append(out, `"secret"`...)
	case v.IsObject():
		about := sync.OnceValue(func() string { return v.Get("key").Str + v.Get("name").Str })
		out = append(out, '{')
		v.ForEach(func(key, inner gjson.Result) bool {
			name, to := key.Str, cmp.Or(fields[at.name+"."+key.Str], fields[key.Str])
			switch {
			case at.apart == "SECRET" && documents.SeemsSecret(name):
				name, to = r.like("secret", name), at.of(name)
			case at.keys != nil && (to == nil || !strings.HasPrefix(to.name, at.name+".")):
				name, to = r.text(at.keys, fields, name), at.of(name)
			case to == nil:
				r.leftOut++
				return true
			case name == "value": // a column and a variable say beside it what it is of
				to = to.of(about())
			}
			if out[len(out)-1] != '{' {
				out = append(out, ',')
			}
			out = r.value(append(gjson.AppendJSONString(out, name), ':'), inner, fields, to)
			return r.spend(0)
		})
		return append(out, '}')
	case v.IsArray():
		out, at = append(out, '['), at.of(at.name)
		v.ForEach(func(_, element gjson.Result) bool {
			if out[len(out)-1] != '[' {
				out = append(out, ',')
			}
			if element.IsObject() {
				out = append(out, '\n')
			}
			out = r.value(out, element, fields, at)
			if at.apart == "ARGUMENT" {
				at = at.of(element.Str)
			}
			return r.spend(0)
		})
		return append(out, ']')
	case v.Type == gjson.String:
		return gjson.AppendJSONString(out, r.text(at, fields, v.Str))
	case v.Type == gjson.Number && !at.number:
		return append(out, '0')
	}
	return append(out, v.Raw...)
}

// text rewrites a text that stands at a place.
func (r *rewriter) text(at *place, fields list, text string) string {
	if text == "" || at.stays.MatchString(text) {
		return text
	}
	if at.apart != "" && at.apart != "DOCUMENT" && !r.spend(len(text)) {
		return ""
	}
	switch at.apart {
	case "ADDRESS":
		return r.addresses(text)
	case "LOCATION":
		parts := strings.Split(text, ".")
		for i := range parts {
			parts[i] = r.name(parts[i])
		}
		return strings.Join(parts, ".")
	case "DOCUMENT":
		if strings.HasPrefix(text, "{") && json.Valid([]byte(text)) {
			return string(r.value(nil, gjson.Parse(text), fields, unlisted))
		}
	case "MESSAGE":
		said := r.message(listed().complaints, text)
		if len(text) >= snapshots.CutLength { // whether it was cut off tells whether it names all nodes
			said += strings.Repeat(".", max(snapshots.CutLength-len(said), 0))
		}
		return said
	case "SETTING":
		return r.settingText(at.name, text)
	case "SETTINGNAME":
		return r.settingName(text)
	case "NUMBERS":
		return numbersOf(at.name, text)
	case "FILE":
		return r.path(text)
	case "IMAGE":
		if image, _, _ := strings.Cut(path.Base(text), "@"); at.stays.MatchString(image) {
			return image
		}
	case "VARIABLE":
		name, value, given := strings.Cut(text, "=")
		if !given {
			return r.variable(name)
		}
		return r.variable(name) + "=" + r.settingText(name, value)
	case "ARGUMENT":
		return r.arguments(at, text)
	case "CONTENT":
		if content, err := r.toml([]byte(text)); err == nil {
			return string(content)
		}
		return r.settingText(at.name, text)
	}
	return r.name(text)
}

// arguments rewrites what stands on a command line. The place is named after the argument before it. Only the program comes before all flags.
func (r *rewriter) arguments(at *place, text string) string {
	words := strings.Fields(text)
	before := at.name
	started := false
	for i, word := range words {
		flag, value, given := strings.Cut(word, "=")
		program := path.Base(word)
		switch {
		case strings.HasPrefix(flag, "--"):
			words[i] = "--" + r.settingName(flag[2:])
			if given {
				words[i] += "=" + r.settingText(flag[2:], value)
			}
		case strings.HasPrefix(before, "--"):
			words[i] = r.settingText(before[2:], word)
		case !started && at.stays.MatchString(program):
			words[i], started = program, true
		default:
			words[i] = r.name(word)
		}
		started = started || strings.HasPrefix(word, "--")
		before = word
	}
	return strings.Join(words, " ")
}

// message leaves the parts of a message that are listed, with the names in them replaced.
func (r *rewriter) message(parts *regexp.Regexp, text string) string {
	text = text[:min(len(text), mostSaid)]
	if !r.spend(len(text) * len(parts.String()) / 1000) {
		return ""
	}
	var out []byte
	last := 0
	for _, at := range parts.FindAllStringSubmatchIndex(text, -1) {
		if at[0] > last && len(out) > 0 {
			out = append(out, ' ')
		}
		last = at[1]
		part := text[at[0]:last]
		for i := 2; i < len(at); i += 2 {
			if at[i] >= 0 {
				name, called := text[at[i]:at[i+1]], r.name
				if strings.Contains(name, "://") {
					name, called = strings.TrimRight(name, "':"), r.address
				}
				part = strings.TrimSuffix(text[at[0]:at[i]], `"`) + called(name)
			}
		}
		out = append(out, part...)
	}
	return string(out)
}

// log rewrites the messages of a server's log, in the format compact.
func (r *rewriter) log(source *text.Source, logs []*serverlog.Log) (out []byte, err error) {
	failures := make(map[serverlog.Time]string) // why servers ended, where they say it in words of their own
	for _, log := range logs {
		for i := range log.Messages {
			if m := &log.Messages[i]; m.Kind == serverlog.Failed {
				failures[m.At] = string(m.Reason)
			}
		}
	}
	file, err := source.OpenRegular()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	_, err = serverlog.ReadFrom(file, source, func(line serverlog.Line) {
		if !r.spend(10) {
			return
		}
		if line.Writer != "" {
			out = fmt.Appendf(out, "%s | ", r.name(line.Writer))
		}
		said := r.logged(line.Text)
		if reason := failures[line.At]; reason != "" && said != "" && !listed().reasons.MatchString(said) {
			said += " failed with: " + r.like("", reason)
		}
		level := "INFO"
		if line.Grave {
			level = "WARN"
		}
		out = fmt.Appendf(out, "%s %s restate_server: %s\n", time.Unix(0, int64(line.At)).UTC().Format(time.RFC3339Nano), level, cmp.Or(said, "not shown"))
	})
	return out, err
}

// logged leaves the beginning of a message that is listed, and the parts that may follow this one. Of several beginnings, the longest counts.
func (r *rewriter) logged(text string) string {
	begins := ""
	var parts *regexp.Regexp
	for _, known := range listed().log {
		if found := known.begins.FindString(text[:min(len(text), 200)]); len(found) > len(begins) {
			begins, parts = found, known.parts
		}
	}
	if parts == nil {
		return ""
	}
	rest := r.message(parts, text[len(begins):])
	if rest == "" || strings.HasSuffix(begins, "[") {
		return begins + rest
	}
	return begins + " " + rest
}

// nodes prints a table of nodes as restatectl does, from what the program read of it.
func nodes(sights snapshots.Observations) (out []byte) {
	for i := range sights {
		sight := &sights[i]
		node := sight.Target.String()
		uptime := "?"
		member := "-"
		role := "-"
		if sight.Target.Generation == 0 {
			node = sight.Target.ID.String()
		}
		switch {
		case sight.Reason == snapshots.Unprovisioned:
			out = append(out, "NODE  META                  UPTIME\nn/a   AwaitingProvisioning  now\n"...)
			continue
		case sight.Reason == snapshots.Joining:
			out = append(out, "NODE  META    UPTIME\nn/a   Member  now\n"...)
			continue
		case sight.State == snapshots.Offline && sight.Reason.Said() != "":
			out = fmt.Appendf(out, "NODE  REASON\n%-4v  %s\n", sight.Target.ID, sight.Reason.Said())
			continue
		case sight.State == snapshots.Dead:
			out = fmt.Appendf(out, "NODE-ID  LAST-SEEN\n%-7v  now\n", node)
			continue
		case sight.FromClient:
			out = append(out, "NODE     METADATA  ROLES            UPTIME\n"...)
		default:
			out = append(out, "NODE-ID  METADATA  ROLES            UPTIME\n"...)
		}
		if sight.Metadata {
			member, role = "Member", "metadata-server"
		} else if sight.Standby {
			member = "Standby"
		}
		switch seconds := int(sight.Uptime.Seconds()); {
		case sight.State == snapshots.Offline:
			uptime = "offline"
		case sight.State == snapshots.Alive && seconds == 0:
			uptime = "now"
		case sight.State == snapshots.Alive:
			uptime = fmt.Sprintf("%dd %dh %dm %ds", seconds/86400, seconds/3600%24, seconds/60%60, seconds%60)
		}
		out = fmt.Appendf(out, "%-7s  %-8s  %-15s  %s\n", node, member, role, uptime)
	}
	return out
}

var (
	mode   = regexp.MustCompile(`^[-dlbcps][-rwxsStT]{9}$`)
	digits = regexp.MustCompile(`^\d{1,20}$`)
	step   = regexp.MustCompile(`\d+/(?:latest\.json|lsn_[\w-]+)|[^/:]+`)                                        // the number of a partition is one only before its snapshots
	ending = regexp.MustCompile(`(?:\.(?:json|txt|toml|ya?ml|env|log|sst|gz|variables|stderr)(?:\.\d{1,3})?)*$`) // a log may have a number behind it
)

// listing leaves the paths and the sizes of files.
func (r *rewriter) listing(content []byte) (out []byte) {
	for line := range bytes.Lines(content) {
		if !r.spend(1 + len(line)/4) {
			break
		}
		columns := strings.Fields(string(line))
		if len(columns) == 0 || columns[0] == "total" {
			continue
		}
		name := r.path(columns[len(columns)-1])
		kind := "-rw-r--r--"
		size := ""
		if mode.MatchString(columns[0][:min(len(columns[0]), 10)]) {
			kind = columns[0][:10]
			if len(columns) > 5 {
				size = columns[4]
			}
		} else if len(columns) > 1 {
			size = columns[len(columns)-2]
		}
		if !digits.MatchString(size) {
			out = fmt.Appendln(out, name)
			continue
		}
		out = fmt.Appendf(out, "%s 1 0 0 %s Jan 1 00:00 %s\n", kind, size, name)
	}
	return out
}

// path replaces the names in a path, but for their endings.
func (n *names) path(name string) string {
	return step.ReplaceAllStringFunc(name, func(part string) string {
		if listed().files["name"].stays.MatchString(part) {
			return part
		}
		end := ending.FindString(part)
		return n.name(strings.TrimSuffix(part, end)) + end
	})
}

// file replaces the name of a file. It lies in a folder that captures have.
func (n *names) file(name string) string {
	folder, rest, nested := strings.Cut(name, "/")
	switch {
	case !nested:
		return n.path(name)
	case listed().files["folder"].stays.MatchString(folder):
		return folder + "/" + n.path(rest)
	}
	return "config/" + n.path(name)
}

// toml rewrites the configuration of a server.
func (r *rewriter) toml(content []byte) ([]byte, error) {
	if serverconfig.ReadFile(text.FromBytes("restate.toml", content), content) == nil { // it has the bounds that the decoder lacks
		return nil, errors.New("no configuration of a server")
	}
	var table map[string]any
	if err := toml.Unmarshal(bytes.TrimPrefix(content, []byte("\ufeff")), &table); err != nil {
		return nil, err
	}
	return toml.Marshal(r.settingValue("", table))
}

// settingValue rewrites the value of a setting, which has its whole name.
func (r *rewriter) settingValue(setting string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		table := make(map[string]any)
		for _, written := range slices.Sorted(maps.Keys(value)) {
			name := r.setting(setting, written)
			table[name] = r.settingValue(strings.TrimPrefix(setting+"."+name, "."), value[written])
		}
		return table
	case []any:
		list := slices.Clone(value)
		for i := range list {
			list[i] = r.settingValue(setting, list[i])
		}
		return list
	case string:
		return r.settingText(setting, value)
	case bool:
		return value
	}
	if text := fmt.Sprint(value); r.settingText(setting, text) != text {
		return 0
	}
	return value
}

// settingText rewrites a text that is the value of a setting, or of its variable. What may be secret goes, whatever it looks like.
func (r *rewriter) settingText(setting, text string) string {
	setting = settingOf(setting)
	switch {
	case always.MatchString(text):
		return text
	case documents.SeemsSecret(setting):
		return "secret"
	}
	return r.text(listed().settings.setting(setting), listed().fields, text)
}

// always matches what no secret is: servers write it instead of one.
var always = regexp.MustCompile(`^(?:null|true|false|<REDACTED>|\[\])$`)

// settingName rewrites the whole name of a setting.
func (r *rewriter) settingName(name string) string {
	table := ""
	for part := range strings.SplitSeq(name, ".") {
		table = strings.TrimPrefix(table+"."+r.setting(table, part), ".")
	}
	return table
}

const ofRestate = "RESTATE_"

// variable rewrites the name of a variable.
func (r *rewriter) variable(name string) string {
	if !strings.HasPrefix(name, ofRestate) {
		return r.name(name)
	}
	return serverconfig.VariableOf(r.settingName(settingOf(name)))
}

// settingOf is the setting that a variable is for. Any other name stays.
func settingOf(variable string) string {
	if name, ok := strings.CutPrefix(variable, ofRestate); ok {
		return strings.ToLower(strings.NewReplacer("__", ".", "_", "-").Replace(name))
	}
	return variable
}

// manifests rewrites a compose file or manifests.
func (r *rewriter) manifests(content []byte) (out []byte, err error) {
	documents, err := serverconfig.ManifestJSON(content)
	for _, document := range documents {
		out = append(r.value(append(out, "---\n"...), gjson.ParseBytes(document), listed().manifests, unlisted), '\n')
	}
	return out, err
}

// numbersOf leaves the listed numbers of a message in protobuf, which is a text in base64.
func numbersOf(place, encoded string) string {
	message, _ := base64.StdEncoding.DecodeString(encoded) // as far as it can be read
	return base64.StdEncoding.EncodeToString(numbers(nil, message, listed().numbers[place], ""))
}

func numbers(out, message []byte, paths []string, at string) []byte {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		field, here := message[:size], fmt.Sprint(at, number)
		message = message[size:]
		_, _, tag := protowire.ConsumeTag(field)
		if kind == protowire.VarintType && slices.Contains(paths, here) {
			out = append(out, field...)
		} else if kind == protowire.BytesType && slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(path, here+".") }) {
			inner, _ := protowire.ConsumeBytes(field[tag:])
			out = protowire.AppendBytes(protowire.AppendTag(out, number, kind), numbers(nil, inner, paths, here+"."))
		}
	}
	return out
}
