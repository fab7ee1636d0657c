package serverconfig

import (
	"cmp"
	"path"
	"strings"

	"restate-lint/snapshots/text"
)

// compose reads the services of a compose file.
func compose(root *value) (found []workload) {
	services := root.mapping("services")
	if len(services) == 0 {
		return nil
	}
	root.fillIn()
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
		w := workload{at: service.at, image: service.str("image"), hosts: hosts}
		w.Name = text.Untrusted(service.name)
		w.Renamed = service.str("hostname") == ""
		if service.str("network_mode") != "" || service.str("uts") != "" {
			w.Renamed, w.hosts = false, nil
		}
		w.environment(service.get("environment"))
		w.Open = service.get("extends") != nil
		for _, file := range append(service.list("env_file"), service.get("env_file")) {
			w.mount(file.str() + file.str("path"))
		}
		w.run(service.get("entrypoint"), true)
		w.run(service.get("command"), true)
		for _, volume := range service.list("volumes") {
			from, to, _ := strings.Cut(volume.str(), ":")
			to, _, _ = strings.Cut(to, ":")
			from, to = from+volume.str("source"), to+volume.str("target")
			w.keep(to, from)
			if path.Ext(from) == ".toml" {
				w.mount(from)
			}
		}
		w.ask(append(service.list("healthcheck", "test"), service.get("healthcheck", "test")))
		for _, profile := range service.list("profiles") {
			w.Scope += profile.str() + " "
		}
		for _, config := range service.list("configs") {
			declared := root.get("configs", config.str()+config.str("source"))
			if content := declared.get("content"); content != nil {
				w.files = append(w.files, field{name: path.Base(cmp.Or(config.str("target"), config.str("source"), config.str())), value: content})
			} else {
				w.mount(declared.str("file"))
				w.Open = w.Open || declared.str("file") == ""
			}
		}
		w.Nodes = nodes(cmp.Or(service.str("deploy", "replicas"), service.str("scale")))
		for _, limit := range []string{service.str("mem_limit"), service.str("deploy", "resources", "limits", "memory")} {
			if bytes, ok := parseSize(limit, 1024); ok {
				w.Memory = bytes
			}
		}
		if w.isServer() {
			found = append(found, w)
		}
	}
	return found
}

// withDefault matches a variable of the shell that has a default.
var withDefault = text.LazyRegexp(`\$\{\w+:?-([^{}]*)\}`)

// fillIn puts defaults where compose does.
func (v *value) fillIn() {
	if v == nil {
		return
	}
	for depth := 0; depth < 3 && strings.Contains(v.text, "${"); depth++ {
		v.text = withDefault().ReplaceAllString(v.text, "$1")
	}
	for _, field := range v.fields {
		field.fillIn()
	}
	for _, item := range v.items {
		item.fillIn()
	}
}

// environment takes over variables, which are a mapping or a list of NAME=VALUE. One without a value comes from the shell. Compose fills in those
// of the shell, and Swarm those of the task.
func (w *workload) environment(v *value) {
	add := func(name, value string, given bool, at int64) {
		value = strings.ReplaceAll(value, "$$", "")
		w.variables = append(w.variables, variable{name, value, !given || strings.Contains(value, "$") || strings.Contains(value, "{{"), at})
	}
	for _, variable := range v.mapping() {
		add(variable.name, variable.str(), variable.value != nil && !variable.null, variable.at)
	}
	for _, variable := range v.list() {
		name, value, given := strings.Cut(variable.str(), "=")
		add(name, value, given, variable.start())
	}
}
