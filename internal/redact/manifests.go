package redact

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// learnContainers records what the files that describe the containers in configs do not show by
// themselves: which files they use, and which hosts are domain names.
func (r *rewriter) learnContainers(configs []*serverconfig.Server) {
	r.mountedBy = make(map[string]string)
	for _, config := range configs {
		if config.Container == nil {
			continue
		}
		for _, name := range config.MountedFiles() {
			r.mountedBy[name] = string(config.Source.Name)
			isTOML := func(file *serverconfig.Server) bool { return file.Container == nil && string(file.Source.Name) == name }
			if path.Ext(name) != ".toml" && !slices.ContainsFunc(configs, isTOML) {
				r.envFiles = append(r.envFiles, name)
			}
		}
		// A rule asks whether a list leads to such pods. The manifest defines neither their names nor that of
		// their Service, so a pseudonym would lead nowhere.
		roles, _ := config.Roles()
		hasFixedNames := config.Container.IsOperated && !slices.Contains(roles, cluster.RoleMetadataServer)
		for _, host := range config.PodHosts() {
			r.learnHost(false, host)
			pod, _, _ := strings.Cut(host, ".")
			if r.pods[pod] = true; hasFixedNames {
				r.kept[pod], r.kept[serverconfig.OperatorService] = true, true
			}
		}
		host, _ := config.Get("advertised-host").(string)
		address, _ := config.Get("advertised-address").(string)
		if parsed, err := url.Parse(address); err == nil && parsed.Host != "" {
			host = parsed.Hostname()
		}
		r.domains[strings.ToLower(host)] = strings.Contains(host, ".")
	}
}

// redactManifests redacts a compose file or Kubernetes manifests. It writes each YAML document that
// may affect a server in flow style. configs are the servers that content starts.
func (r *rewriter) redactManifests(content []byte, configs []*serverconfig.Server) (out []byte, err error) {
	r.origins, r.anchors = make(map[serviceVariable]int64), make(map[string]int)
	for _, config := range configs {
		for setting := range config.All() {
			variable := serviceVariable{string(config.Container.Name), serverconfig.VariableForSetting(setting)}
			if !config.IsSetInFile(setting) {
				r.origins[variable] = config.Pos(setting).Offset
			}
		}
	}
	documents, err := serverconfig.ManifestJSON(content)
	r.uses = make(map[configMapKey]string)
	for _, document := range documents {
		r.learnUses(gjson.ParseBytes(document))
	}
	for _, document := range documents {
		out = append(out, "---\n# may affect Restate\n"...) // the parser skips a document without that word
		out = r.redactJSON(out, gjson.ParseBytes(document), loadAllowlist().manifests, denyAll)
		out = append(out, '\n')
	}
	if len(documents) == 0 {
		out = []byte("services:\n  other:\n    image: other\n")
	}
	return out, err
}

// A configMapKey identifies a value in a ConfigMap or, without a key, all of its values.
type configMapKey struct{ configMap, key string }

// learnUses searches value, a part of a manifest, for references to ConfigMaps. For a reference to
// one key, it records the name of the variable. For a whole ConfigMap, it records the prefix of the
// variables.
func (r *rewriter) learnUses(value gjson.Result) {
	if !value.IsObject() && !value.IsArray() || !r.chargeWork(1+len(value.Raw)/100) {
		return
	}
	if all := value.Get("configMapRef.name"); all.Exists() {
		r.uses[configMapKey{configMap: all.Str}] = value.Get("prefix").Str
	} else if one := value.Get("valueFrom.configMapKeyRef"); one.Exists() {
		r.uses[configMapKey{one.Get("name").Str, one.Get("key").Str}] = value.Get("name").Str
	}
	for _, inner := range value.ForEach {
		r.learnUses(inner)
	}
}

// redactConfigMap appends the data of the ConfigMap with the given name to out. Each value is redacted
// as a configuration file, or as the variable that it defines.
func (r *rewriter) redactConfigMap(out []byte, name string, data gjson.Result) []byte {
	out = append(out, '{')
	for key, value := range data.ForEach {
		entry := configMapKey{name, key.Str}
		variable := cmp.Or(r.uses[entry], r.uses[configMapKey{configMap: name}]+key.Str)
		rule := loadAllowlist().manifests["data"].forElement(variable)
		out = append(gjson.AppendJSONString(out, r.replaceConfigMapKey(entry)), ':')
		out = append(r.redactJSON(out, value, loadAllowlist().manifests, rule), ',')
	}
	return append(bytes.TrimSuffix(out, []byte(",")), '}')
}

// replaceConfigMapKey redacts the key of entry, which may be the end of the name of a variable.
func (r *rewriter) replaceConfigMapKey(entry configMapKey) string {
	prefix := r.uses[configMapKey{configMap: entry.configMap}]
	return strings.TrimPrefix(r.replaceVariableName(prefix+entry.key), r.replaceVariableName(prefix))
}

// replaceImage keeps only the name and the release of Restate's image, and replaces any other image.
func (p *pseudonymizer) replaceImage(rule *fieldRule, image string) string {
	tagged, _, _ := strings.Cut(path.Base(image), "@")
	name, tag, _ := strings.Cut(tagged, ":")
	release, _, _ := strings.Cut(tag, "-")
	switch {
	case !strings.HasPrefix(name, "restate") || !rule.allowed.MatchString(name):
		return p.replaceName(image)
	case rule.allowed.MatchString(name + ":" + release):
		return name + ":" + release
	}
	return name
}

// A serviceVariable identifies an environment variable of a Compose service.
type serviceVariable struct{ service, name string }

// redactEnvironment appends the environment of a Compose service to out, as a list of NAME=VALUE.
// A variable that services share through a YAML anchor stays shared, so that check reports it once.
func (r *rewriter) redactEnvironment(out []byte, service string, environment gjson.Result) []byte {
	var entries []string
	environment.ForEach(func(key, value gjson.Result) bool {
		assignment := value.Str
		if environment.IsObject() {
			assignment = key.Str + wording.If(value.Type != gjson.Null, "="+value.Str)
		}
		name, _, _ := strings.Cut(assignment, "=")
		redacted := r.redactString(loadAllowlist().manifests["environment"], assignment)
		entry := string(gjson.AppendJSONString(nil, redacted))
		origin, isSetting := r.origins[serviceVariable{service, name}]
		// a list may assign a variable twice
		definition := fmt.Sprint(origin, entry)
		switch {
		case r.anchors[definition] > 0 && isSetting:
			entry = fmt.Sprintf("*v%d ", r.anchors[definition])
		case isSetting:
			r.anchors[definition] = len(r.anchors) + 1
			entry = fmt.Sprintf("&v%d %s", r.anchors[definition], entry)
		}
		entries = append(entries, entry)
		return r.chargeWork(1)
	})
	return fmt.Appendf(out, "[%s]", strings.Join(entries, ", "))
}

// unreadableManifest returns a manifest that cannot be read for the given cause: it has a syntax error,
// or exceeds a limit.
func unreadableManifest(cause documents.GapCause) []byte {
	levels := 1
	if cause == documents.Unsupported {
		levels = 200
	}
	return []byte("services:\n  restate:\n    image: " + strings.Repeat("[", levels) + "\n")
}

var (
	mountElementPattern = text.LazyRegexp(`[^/:]+`)
	dataNamePattern     = text.LazyRegexp(`(?i)^[^.]*(?:data|restate)[^.]*$`)
)

// replaceMount redacts a path in a container, or a volume in the form SOURCE:TARGET. A name that
// suggests Restate's data gets a pseudonym that does too.
func (p *pseudonymizer) replaceMount(mount string) string {
	if strings.HasPrefix(mount, ".") { // may name a file of the capture
		source, target, hasTarget := strings.Cut(mount, ":")
		return p.replacePath(source) + wording.If(hasTarget, ":") + p.replaceMount(strings.TrimLeft(target, "."))
	}
	return mountElementPattern().ReplaceAllStringFunc(mount, func(name string) string {
		switch {
		case loadAllowlist().files["mount"].allowed.MatchString(name):
			return name
		case dataNamePattern().MatchString(name) && !strings.Contains(name, "$"):
			return p.pseudonym("data", name)
		}
		return p.replacePath(name)
	})
}

// replaceProbe reduces the command of a health check to the URLs that it requests from its own container.
func (p *pseudonymizer) replaceProbe(command string) string {
	var urls []string
	for _, probe := range serverconfig.FindProbes(command) {
		if !loadAllowlist().manifests["httpGet.path"].allowed.MatchString(probe.Path) {
			probe.Path = p.replacePath(probe.Path)
		}
		urls = append(urls, "http://localhost:"+probe.Port+probe.Path)
	}
	return strings.Join(urls, " ")
}
