package serverconfig

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
)

// ordinalPlaceholder stands for the ordinal of a StatefulSet's pod in a name.
const ordinalPlaceholder = "${ordinal}"

// NodeNames are the names of the nodes that one workload starts.
type NodeNames struct {
	// prefix is the whole name unless IsNumbered.
	prefix, suffix string
	first, count   int
	// IsNumbered is true if the names contain the ordinal of a pod, as in a StatefulSet.
	IsNumbered bool
}

// NodeNames derives the names of the nodes that the server's workload starts: from node-name, or
// else from the host name, which is Restate's default. The error is a phrase, to follow the name of
// the workload, that says why the names or their number cannot be derived.
func (s *Server) NodeNames() (NodeNames, error) {
	container := s.Container
	switch {
	case container == nil:
		return NodeNames{}, errors.New("is not a workload")
	case container.IsAutoscaled:
		return NodeNames{}, errors.New("has an autoscaler, which overrides its number of replicas")
	case !container.hasReplicaCount:
		return NodeNames{}, errors.New("has no valid number of replicas")
	case container.isOptional:
		return NodeNames{}, errors.New("starts only with a profile")
	}
	name := container.hostname
	if s.Has("node-name") {
		name = cmp.Or(string(s.NodeName), container.nodeName)
	}
	names := NodeNames{first: container.firstOrdinal, count: container.Replicas}
	names.prefix, names.suffix, names.IsNumbered = strings.Cut(name, ordinalPlaceholder)
	hasPlaceholder := strings.ContainsAny(names.prefix+names.suffix, "${")
	isSharedByReplicas := !names.IsNumbered && container.Replicas > 1
	if name == "" || hasPlaceholder || isSharedByReplicas {
		return NodeNames{}, errors.New("does not show the names of its nodes")
	}
	return names, nil
}

// maxPodHosts limits the result of PodHosts.
const maxPodHosts = 100

// PodHosts returns the host names that the headless Service of a StatefulSet gives to its pods, such
// as restate-0.restate-cluster. It returns nil for any other server.
func (s *Server) PodHosts() (hosts []string) {
	if c := s.Container; c != nil && c.podDomain != "" {
		for i := range min(c.Replicas, maxPodHosts) {
			pod := strings.Replace(c.hostname, ordinalPlaceholder, strconv.Itoa(c.firstOrdinal+i), 1)
			hosts = append(hosts, pod+"."+c.podDomain)
		}
	}
	return hosts
}

// Match checks a node name against n. isOwn is true if the workload would give this name to a node,
// provided that it had enough replicas. isStarted is true if it does so with its actual number of
// replicas.
func (n NodeNames) Match(name string) (isOwn, isStarted bool) {
	if !n.IsNumbered {
		return name == n.prefix, name == n.prefix && n.count > 0
	}
	ordinal, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, n.prefix), n.suffix))
	isOwn = err == nil && ordinal >= 0 && name == n.prefix+strconv.Itoa(ordinal)+n.suffix
	return isOwn, isOwn && ordinal >= n.first && ordinal-n.first < n.count
}
