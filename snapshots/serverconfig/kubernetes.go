package serverconfig

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/text"
)

// kubernetes reads the objects of manifests. Configuration that no container uses is there by itself, in a server without an image.
func kubernetes(objects []*value) (found []workload) {
	configs := &configMaps{named: make(map[string]*value)}
	var services []string
	for _, object := range objects {
		switch name := object.str("metadata", "name"); object.str("kind") {
		case "ConfigMap":
			configs.named[name] = object
		case "Service":
			services = append(services, name)
		}
	}
	used := make(map[*value]bool)
	for _, object := range objects {
		name := object.str("metadata", "name")
		spec := object.get("spec")
		kind := object.str("kind")
		pod := spec.get("template", "spec")
		switch kind {
		case "RestateCluster":
			w := containerOf(spec.get("compute"), ofOperator, configs)
			w.Name, w.Nodes = text.Untrusted(name), nodes(spec.str("compute", "replicas"))
			w.cluster, w.Provisioned = cmp.Or(spec.str("clusterName"), name), spec.str("cluster", "autoProvision") == "true"
			if config := spec.get("config"); config != nil {
				w.files = append(w.files, field{value: config})
			}
			w.at = object.get("kind").start()
			found = append(found, w)
			continue
		case "Pod":
			pod = spec
		}
		for _, container := range pod.list("containers") {
			w := containerOf(container, nil, configs)
			if !w.isServer() {
				continue
			}
			w.Name = text.Untrusted(name)
			w.Nodes = nodes(spec.str("replicas"))
			w.at = object.get("kind").start()
			w.Scope = object.str("metadata", "namespace")
			w.isSet, w.Renamed = kind == "StatefulSet", kind == "Deployment" && pod.str("hostname") == ""
			w.service = spec.str("serviceName")
			if len(services) > 0 {
				w.hosts = slices.Concat(services, []string{w.service})
			}
			for _, volume := range pod.list("volumes") {
				w.Open = w.Open || volume.get("secret") != nil || volume.get("projected") != nil
				if volume.get("configMap") != nil {
					config := configs.use(volume.str("configMap", "name"))
					w.files = append(w.files, config.mapping("data")...)
					used[config] = true
					w.Open = w.Open || config == nil
				}
			}
			for _, mount := range container.list("volumeMounts") {
				kept := name + " " + mount.str("name")
				for _, volume := range pod.list("volumes") {
					if volume.str("name") == mount.str("name") {
						kept = volume.str("persistentVolumeClaim", "claimName") + volume.str("hostPath", "path")
					}
				}
				w.keep(mount.str("mountPath"), kept)
			}
			found = append(found, w)
		}
	}
	for _, object := range objects {
		if object.str("kind") != "ConfigMap" || used[object] {
			continue
		}
		if files := configurations(object.mapping("data")); len(files) > 0 {
			alone := Container{Name: text.Untrusted(object.str("metadata", "name")), Nodes: 1, Open: true}
			found = append(found, workload{Container: alone, at: object.get("kind").start(), files: files})
		}
	}
	return found
}

// configMaps are those of a manifest, and the weight of what containers took from them.
type configMaps struct {
	named  map[string]*value
	weight int
}

// use returns a ConfigMap, or a part of it. It is nil if there is none, and after more uses than any cluster has.
func (c *configMaps) use(name string, path ...string) *value {
	found := c.named[name].get(path...)
	if found == nil || c.weight > mostWeight {
		return nil
	}
	c.weight += found.weight()
	return found
}

// ofOperator are the variables that the operator and the Helm chart declare.
var ofOperator = []string{"POD_NAME", "POD_ZONE", "POD_REGION", "SERVICE_NAME"}

// reference matches what Kubernetes replaces with a variable. It leaves it as it is if nothing above declares the variable.
var reference = text.LazyRegexp(`\$\(([^()]*)\)`)

// containerOf reads what containers and a RestateCluster have alike. The variables named in declared stand above its own. Those of a ConfigMap stand
// above them as well, and nothing is filled in there.
func containerOf(v *value, declared []string, configs *configMaps) workload {
	limit, _ := ParseSize(v.str("resources", "limits", "memory"))
	w := workload{Container: Container{Memory: limit}, image: v.str("image")}
	known := make(map[string]bool)
	for _, name := range declared {
		known[name] = true
	}
	for _, from := range v.list("envFrom") {
		config := configs.use(from.str("configMapRef", "name"))
		for _, entry := range config.mapping("data") {
			name := from.str("prefix") + entry.name
			known[name] = true
			w.variables = append(w.variables, variable{name, entry.str(), false, entry.at})
		}
		w.Open = w.Open || config == nil
	}
	elsewhere := w.Open || w.image == "" && declared == nil // in a secret, or in what is patched, there may be others
	for _, entry := range v.list("env") {
		name := entry.str("name")
		value := entry.str("value")
		at := entry.get("name").start()
		filled := entry.get("valueFrom") != nil
		for _, match := range reference().FindAllStringSubmatch(value, -1) {
			ofService := strings.Contains(match[1], "_SERVICE_") // Kubernetes declares these
			filled = filled || known[match[1]] || ofService || elsewhere
		}
		from := entry.get("valueFrom", "configMapKeyRef")
		if config := configs.use(from.str("name"), "data", from.str("key")); config != nil {
			value, filled = config.str(), false
		}
		resource := entry.get("valueFrom", "resourceFieldRef")
		if limit > 0 && resource.str("resource") == "limits.memory" && resource.get("divisor") == nil {
			value, filled = strconv.FormatUint(limit, 10), false
		}
		known[name] = true
		w.variables = append(w.variables, variable{name, value, filled, at})
	}
	w.run(v.get("command"), true)
	w.run(v.get("args"), false)
	for _, name := range []string{"livenessProbe", "readinessProbe", "startupProbe"} {
		port := v.str(name, "httpGet", "port")
		for _, declared := range v.list("ports") {
			if declared.str("name") == port {
				port = declared.str("containerPort")
			}
		}
		if path := v.get(name, "httpGet", "path"); path != nil {
			w.Probes = append(w.Probes, Probe{port, path.str(), path.start()})
		}
		w.ask(v.list(name, "exec", "command"))
	}
	return w
}

// chart reads the values of the Helm chart of Restate, in which the image can be left out.
func chart(root *value) []workload {
	w := containerOf(root, ofOperator, &configMaps{})
	w.image = root.str("image", "repository")
	if root.get("kind") != nil || root.get("services") != nil || !w.isServer() {
		return nil
	}
	w.image += ":" + root.str("image", "tag")
	w.Name, w.Nodes = text.Untrusted(cmp.Or(root.str("nameOverride"), "restate")), nodes(root.str("replicaCount"))
	return []workload{w}
}
