package serverconfig

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/text"
)

// parseKubernetes returns the Restate workloads among Kubernetes objects. A ConfigMap with a server
// configuration that no container mounts becomes a workload of its own, without an image.
func parseKubernetes(objects []*yamlValue) (found []workload) {
	configs := &configMapIndex{byName: make(map[string]*yamlValue)}
	var services []string
	for _, object := range objects {
		switch name := object.str("metadata", "name"); object.str("kind") {
		case "ConfigMap":
			configs.byName[name] = object
		case "Service":
			services = append(services, name)
		}
	}
	used := make(map[*yamlValue]bool)
	for _, object := range objects {
		name := object.str("metadata", "name")
		spec := object.get("spec")
		kind := object.str("kind")
		pod := spec.get("template", "spec")
		switch kind {
		case "RestateCluster":
			w := parseContainer(spec.get("compute"), operatorVariables, configs)
			w.Name, w.Replicas = text.Untrusted(name), parseReplicas(spec.str("compute", "replicas"))
			w.clusterName, w.OperatorProvisions = cmp.Or(spec.str("clusterName"), name), spec.str("cluster", "autoProvision") == "true"
			if config := spec.get("config"); config != nil {
				w.inlineFiles = append(w.inlineFiles, yamlField{yamlValue: config})
			}
			w.offset = object.get("kind").offset()
			found = append(found, w)
			continue
		case "Pod":
			pod = spec
		}
		for _, container := range pod.list("containers") {
			w := parseContainer(container, nil, configs)
			if !w.isServer() {
				continue
			}
			w.Name = text.Untrusted(name)
			w.Replicas = parseReplicas(spec.str("replicas"))
			w.offset = object.get("kind").offset()
			w.Scope = object.str("metadata", "namespace")
			w.isStatefulSet, w.UnstableHostname = kind == "StatefulSet", kind == "Deployment" && pod.str("hostname") == ""
			w.serviceName = spec.str("serviceName")
			if len(services) > 0 {
				w.hosts = slices.Concat(services, []string{w.serviceName})
			}
			for _, volume := range pod.list("volumes") {
				w.HasExternalSettings = w.HasExternalSettings || volume.get("secret") != nil || volume.get("projected") != nil
				if volume.get("configMap") != nil {
					config := configs.lookup(volume.str("configMap", "name"))
					w.inlineFiles = append(w.inlineFiles, config.mapping("data")...)
					used[config] = true
					w.HasExternalSettings = w.HasExternalSettings || config == nil
				}
			}
			for _, mount := range container.list("volumeMounts") {
				volumeName := name + " " + mount.str("name")
				for _, volume := range pod.list("volumes") {
					if volume.str("name") == mount.str("name") {
						volumeName = volume.str("persistentVolumeClaim", "claimName") + volume.str("hostPath", "path")
					}
				}
				w.addVolume(mount.str("mountPath"), volumeName)
			}
			found = append(found, w)
		}
	}
	for _, object := range objects {
		if object.str("kind") != "ConfigMap" || used[object] {
			continue
		}
		if files := filterServerConfigs(object.mapping("data")); len(files) > 0 {
			standalone := Container{Name: text.Untrusted(object.str("metadata", "name")), Replicas: 1, HasExternalSettings: true}
			found = append(found, workload{Container: standalone, offset: object.get("kind").offset(), inlineFiles: files})
		}
	}
	return found
}

// A configMapIndex holds the ConfigMaps of a manifest by name, and the total weight of the parts
// that containers have used.
type configMapIndex struct {
	byName     map[string]*yamlValue
	usedWeight int
}

// lookup returns the ConfigMap name, or the value at path within it. It returns nil if there is
// none, or once the total weight of all lookups exceeds maxWeight.
func (c *configMapIndex) lookup(name string, path ...string) *yamlValue {
	found := c.byName[name].get(path...)
	if found == nil || c.usedWeight > maxWeight {
		return nil
	}
	c.usedWeight += found.weight()
	return found
}

// operatorVariables are the environment variables that the Restate operator and the Helm chart
// declare.
var operatorVariables = []string{"POD_NAME", "POD_ZONE", "POD_REGION", "SERVICE_NAME"}

// envReferencePattern matches a Kubernetes variable reference, $(NAME). Kubernetes leaves a
// reference unexpanded unless the variable is declared earlier.
var envReferencePattern = text.LazyRegexp(`\$\(([^()]*)\)`)

// parseContainer parses the fields that a Kubernetes container and a RestateCluster have in common.
// The variables named in declared count as declared before the container's own. So do variables
// from a ConfigMap, in whose values references are not expanded.
func parseContainer(v *yamlValue, declared []string, configs *configMapIndex) workload {
	limit, _ := ParseSize(v.str("resources", "limits", "memory"))
	w := workload{Container: Container{MemoryLimit: limit}, image: v.str("image")}
	known := make(map[string]bool)
	for _, name := range declared {
		known[name] = true
	}
	for _, from := range v.list("envFrom") {
		config := configs.lookup(from.str("configMapRef", "name"))
		for _, entry := range config.mapping("data") {
			name := from.str("prefix") + entry.name
			known[name] = true
			w.variables = append(w.variables, variable{name, entry.str(), false, entry.keyOffset})
		}
		w.HasExternalSettings = w.HasExternalSettings || config == nil
	}
	// a secret or a patch may declare more variables
	mayDeclareMore := w.HasExternalSettings || w.image == "" && declared == nil
	for _, entry := range v.list("env") {
		name := entry.str("name")
		value := entry.str("value")
		offset := entry.get("name").offset()
		setAtRuntime := entry.get("valueFrom") != nil
		for _, match := range envReferencePattern().FindAllStringSubmatch(value, -1) {
			// Kubernetes declares these for each Service
			isServiceVariable := strings.Contains(match[1], "_SERVICE_")
			setAtRuntime = setAtRuntime || known[match[1]] || isServiceVariable || mayDeclareMore
		}
		from := entry.get("valueFrom", "configMapKeyRef")
		if config := configs.lookup(from.str("name"), "data", from.str("key")); config != nil {
			value, setAtRuntime = config.str(), false
		}
		resource := entry.get("valueFrom", "resourceFieldRef")
		if limit > 0 && resource.str("resource") == "limits.memory" && resource.get("divisor") == nil {
			value, setAtRuntime = strconv.FormatUint(limit, 10), false
		}
		known[name] = true
		w.variables = append(w.variables, variable{name, value, setAtRuntime, offset})
	}
	w.addCommandLine(v.get("command"), true)
	w.addCommandLine(v.get("args"), false)
	for _, name := range []string{"livenessProbe", "readinessProbe", "startupProbe"} {
		port := v.str(name, "httpGet", "port")
		for _, declared := range v.list("ports") {
			if declared.str("name") == port {
				port = declared.str("containerPort")
			}
		}
		if path := v.get(name, "httpGet", "path"); path != nil {
			w.Probes = append(w.Probes, Probe{port, path.str(), path.offset()})
		}
		w.addProbes(v.list(name, "exec", "command"))
	}
	return w
}

// parseHelmValues returns the workload that root describes if it is a values file of Restate's Helm
// chart, and nil otherwise. The image may be omitted.
func parseHelmValues(root *yamlValue) []workload {
	w := parseContainer(root, operatorVariables, &configMapIndex{})
	w.image = root.str("image", "repository")
	if root.get("kind") != nil || root.get("services") != nil || !w.isServer() {
		return nil
	}
	w.image += ":" + root.str("image", "tag")
	w.Name, w.Replicas = text.Untrusted(cmp.Or(root.str("nameOverride"), "restate")), parseReplicas(root.str("replicaCount"))
	return []workload{w}
}
