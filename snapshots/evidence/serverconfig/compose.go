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
	var hosts []string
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
	for _, service := range services {
		w := workload{offset: service.keyOffset, image: service.str("image"), hosts: hosts}
		w.Name = text.Untrusted(service.name)
		w.UnstableHostname = service.str("hostname") == ""
		if service.str("network_mode") != "" || service.str("uts") != "" {
			w.UnstableHostname, w.hosts = false, nil
		}
		w.addComposeEnvironment(service.get("environment"))
		w.HasExternalSettings = service.get("extends") != nil
		for _, file := range append(service.list("env_file"), service.get("env_file")) {
			w.addMountedFile(file.str() + file.str("path"))
		}
		w.addCommandLine(service.get("entrypoint"), true)
		w.addCommandLine(service.get("command"), true)
		for _, volume := range service.list("volumes") {
			from, to, _ := strings.Cut(volume.str(), ":")
			to, _, _ = strings.Cut(to, ":")
			from, to = from+volume.str("source"), to+volume.str("target")
			w.addVolume(to, from)
			if path.Ext(from) == ".toml" {
				w.addMountedFile(from)
			}
		}
		w.addProbes(append(service.list("healthcheck", "test"), service.get("healthcheck", "test")))
		for _, profile := range service.list("profiles") {
			w.Scope += profile.str() + " "
		}
		for _, config := range service.list("configs") {
			declared := root.get("configs", config.str()+config.str("source"))
			if content := declared.get("content"); content != nil {
				w.inlineFiles = append(w.inlineFiles, yamlField{
					name:      path.Base(cmp.Or(config.str("target"), config.str("source"), config.str())),
					yamlValue: content,
				})
			} else {
				w.addMountedFile(declared.str("file"))
				w.HasExternalSettings = w.HasExternalSettings || declared.str("file") == ""
			}
		}
		w.setReplicas(cmp.Or(service.str("deploy", "replicas"), service.str("scale"), "1"))
		w.hostname, w.isOptional = service.str("hostname"), w.Scope != ""
		for _, limit := range []string{service.str("mem_limit"), service.str("deploy", "resources", "limits", "memory")} {
			if bytes, ok := parseSizeWithBase(limit, 1024); ok {
				w.MemoryLimit = bytes
			}
		}
		if w.isServer() {
			found = append(found, w)
		}
	}
	return found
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
// Compose variable or a Swarm template.
func (w *workload) addComposeEnvironment(v *yamlValue) {
	add := func(name, value string, given bool, offset int64) {
		value = strings.ReplaceAll(value, "$$", "")
		w.variables = append(w.variables, variable{name, value,
			!given || strings.Contains(value, "$") || strings.Contains(value, "{{"), offset})
	}
	for _, variable := range v.mapping() {
		add(variable.name, variable.str(), variable.yamlValue != nil && !variable.null, variable.keyOffset)
	}
	for _, variable := range v.list() {
		name, value, given := strings.Cut(variable.str(), "=")
		add(name, value, given, variable.offset())
	}
}
