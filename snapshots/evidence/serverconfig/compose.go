package serverconfig

import (
	"cmp"
	"path"
	"strings"

	"restate-lint/snapshots/text"
)

// parseCompose returns the services of a compose file that run restate-server. It expands variable
// defaults in root in place.
func parseCompose(root *yamlValue) (found []workload) {
	services := root.mapping("services")
	if len(services) == 0 {
		return nil
	}
	root.expandDefaults()
	hosts := composeHosts(services)
	for _, service := range services {
		if candidate := parseComposeService(root, service, hosts); candidate.isServer() {
			found = append(found, candidate)
		}
	}
	return found
}

// composeHosts returns the host names that services define on their networks.
func composeHosts(services []yamlField) (hosts []string) {
	for _, service := range services {
		hosts = append(hosts, service.name, service.str("container_name"), service.str("hostname"))
		for _, network := range service.mapping("networks") {
			for _, alias := range network.list("aliases") {
				hosts = append(hosts, alias.str())
			}
		}
		for _, host := range service.list("extra_hosts") {
			name, _, _ := strings.Cut(host.str(), ":")
			hosts = append(hosts, name)
		}
	}
	return hosts
}

// parseComposeService parses one service of a compose file, whether or not it runs Restate. The
// argument root is the whole file.
func parseComposeService(root *yamlValue, service yamlField, hosts []string) workload {
	server := workload{offset: service.keyOffset, image: service.str("image"), hosts: hosts}
	server.Name = text.Untrusted(service.name)
	server.isOverride = server.image == "" && service.get("build") == nil
	server.UnstableHostname = service.str("hostname") == ""
	if service.str("network_mode") != "" || service.str("uts") != "" {
		server.UnstableHostname = false
		server.hosts = nil
	}
	server.addComposeEnvironment(service.get("environment"))
	server.HasExternalSettings = service.get("extends") != nil
	for _, file := range service.oneOrMany("env_file") {
		server.addMountedFile(cmp.Or(file.str(), file.str("path")))
	}
	server.addCommandLine(service.get("entrypoint"), programAndArguments)
	server.addCommandLine(service.get("command"), programAndArguments)
	for _, volume := range service.list("volumes") {
		server.addComposeVolume(volume)
	}
	server.addProbes(service.oneOrMany("healthcheck", "test"))
	for _, profile := range service.list("profiles") {
		server.Scope += profile.str() + " "
	}
	for _, config := range service.list("configs") {
		server.addComposeConfig(root, config)
	}
	server.setReplicas(cmp.Or(service.str("deploy", "replicas"), service.str("scale"), "1"))
	server.hostname = service.str("hostname")
	server.isOptional = server.Scope != ""
	limits := []string{service.str("mem_limit"), service.str("deploy", "resources", "limits", "memory")}
	for _, limit := range limits {
		if bytes, ok := parseSizeWithBase(limit, 1024); ok {
			server.MemoryLimit = bytes
		}
	}
	return server
}

// addComposeVolume adds an entry of a service's volumes, in the short or the long syntax.
func (w *workload) addComposeVolume(volume *yamlValue) {
	from, to, _ := strings.Cut(volume.str(), ":")
	to, _, _ = strings.Cut(to, ":")
	from = cmp.Or(from, volume.str("source"))
	to = cmp.Or(to, volume.str("target"))
	w.addVolume(to, from)
	if path.Ext(from) == ".toml" || from != "" && path.Ext(to) == ".toml" {
		w.addMountedFile(from)
	}
}

// addComposeConfig adds an entry of a service's configs, which the compose file root declares.
func (w *workload) addComposeConfig(root, config *yamlValue) {
	declared := root.get("configs", cmp.Or(config.str(), config.str("source")))
	if content := declared.get("content"); content != nil {
		name := path.Base(cmp.Or(config.str("target"), config.str("source"), config.str()))
		w.inlineFiles = append(w.inlineFiles, yamlField{name: name, yamlValue: content})
		return
	}
	w.addMountedFile(declared.str("file"))
	w.HasExternalSettings = w.HasExternalSettings || declared.str("file") == ""
}

// shellDefaultPattern matches ${NAME:-default} and ${NAME-default}, and captures the default.
var shellDefaultPattern = text.LazyRegexp(`\$\{\w+:?-([^{}]*)\}`)

// expandDefaults replaces shell variables by their defaults throughout v, as Docker Compose does
// for unset variables.
func (v *yamlValue) expandDefaults() {
	if v == nil {
		return
	}
	for depth := 0; depth < 3 && strings.Contains(v.text, "${"); depth++ {
		v.text = shellDefaultPattern().ReplaceAllString(v.text, "$1")
	}
	for _, field := range v.fields {
		field.expandDefaults()
	}
	for _, item := range v.items {
		item.expandDefaults()
	}
}

// addComposeEnvironment adds the variables of a service's environment, which is a mapping or a list
// of NAME=VALUE. A value is unknown if it is omitted (it then comes from the shell), or contains a
// Compose variable or a Swarm template. So is one with an escaped dollar sign, which the entrypoint
// of the container may expand.
func (w *workload) addComposeEnvironment(environment *yamlValue) {
	add := func(name, value string, given bool, offset int64) {
		isUnknown := !given || strings.Contains(value, "$") || strings.Contains(value, "{{")
		w.variables = append(w.variables, variable{name: name, value: value, unknown: isUnknown, offset: offset})
	}
	for _, variable := range environment.mapping() {
		add(variable.name, variable.str(), variable.yamlValue != nil && !variable.null, variable.keyOffset)
	}
	for _, variable := range environment.list() {
		name, value, given := strings.Cut(variable.str(), "=")
		add(name, value, given, variable.offset())
	}
}
