package redact

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// learnContainers records what the files that describe the containers in configs do not show by
// themselves: which files hold variables, and which hosts are domain names.
func (r *rewriter) learnContainers(configs []*serverconfig.Server) {
	for _, config := range configs {
		if config.Container == nil {
			continue
		}
		for _, name := range config.MountedFiles() {
			isTOML := func(file *serverconfig.Server) bool { return file.Container == nil && string(file.Source.Name) == name }
			if path.Ext(name) != ".toml" && !slices.ContainsFunc(configs, isTOML) {
				r.envFiles = append(r.envFiles, name)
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
		redacted := r.redactString(loadAllowlist().manifests["environment"], loadAllowlist().fields, assignment)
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

// redactEnvFile returns the redacted assignments of the variables in content that affect a server.
func (r *rewriter) redactEnvFile(content []byte) []byte {
	out := []byte("# variables\n")
	for _, assignment := range serverconfig.Assignments(content) {
		name, value, _ := strings.Cut(assignment, "=")
		out = fmt.Appendf(out, "%s=%q\n", r.replaceVariableName(name), r.redactSettingText(name, value))
	}
	return out
}

var (
	mountElementPattern = text.LazyRegexp(`[^/:]+`)
	dataNamePattern     = text.LazyRegexp(`(?i)^[^.]*(?:data|restate)[^.]*$`)
)

// replaceMount redacts a path in a container, or a volume in the form SOURCE:TARGET. A name that
// suggests Restate's data gets a pseudonym that does too.
func (p *pseudonymizer) replaceMount(mount string) string {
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
