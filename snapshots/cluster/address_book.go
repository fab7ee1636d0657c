package cluster

import (
	"cmp"
	"slices"
	"strings"
)

// An AddressBook finds the servers to which an address leads. The zero value is an empty book.
//
// Besides equal addresses, it knows the names that Kubernetes gives to the pods of a StatefulSet. A
// server whose host is POD.SERVICE, or POD.SERVICE.NAMESPACE.svc with any domain, is also found
// under the other form of that name, and under the name of its headless Service. Any other spelling,
// such as the host name of an IP address, leads to no server.
type AddressBook[Server any] struct {
	byAddress map[hostAndPort][]Server
	// pods is keyed by the short names POD.SERVICE and SERVICE.
	pods map[hostAndPort][]podEntry[Server]
}

type hostAndPort struct{ host, port string }

type podEntry[Server any] struct {
	server Server
	// namespace is "" for a pod that has only a short name. All its peers reach it by that name, so it
	// is in the namespace of each of them.
	namespace string
}

// Add files server under the address that it advertises. It ignores an address without a host.
func (b *AddressBook[Server]) Add(address Endpoint, server Server) {
	if address.Host == "" {
		return
	} else if b.byAddress == nil {
		b.byAddress, b.pods = make(map[hostAndPort][]Server), make(map[hostAndPort][]podEntry[Server])
	}
	key := hostAndPort{address.Host, address.Port}
	b.byAddress[key] = append(b.byAddress[key], server)
	if service := address.Service(); service != "" {
		name, namespace := address.splitNamespace()
		for _, key := range []hostAndPort{{name, address.Port}, {service, address.Port}} {
			b.pods[key] = append(b.pods[key], podEntry[Server]{server, namespace})
		}
	}
}

// Resolve returns the servers to which address leads, for a client in the given namespace of
// Kubernetes. The namespace is "" if it is unknown. A short name that exists in several namespaces
// then leads to no known server.
func (b *AddressBook[Server]) Resolve(address Endpoint, clientNamespace string) []Server {
	if servers := b.byAddress[hostAndPort{address.Host, address.Port}]; servers != nil {
		return servers
	}
	name, namespace := address.splitNamespace()
	isInNamespace := func(own string) bool { return cmp.Or(own, clientNamespace) == namespace }
	if namespace != "" {
		return b.podsNamed(name, address.Port, func(own string) bool { return isInNamespace(own) || own+clientNamespace == "" })
	}
	// The order is that of a pod's search domains: first its own namespace, and then "svc".
	if servers := b.podsNamed(name, address.Port, func(own string) bool {
		return own == clientNamespace || own == "" || clientNamespace == ""
	}); servers != nil {
		return servers
	}
	if name, namespace, _ = strings.CutLast(name, "."); namespace == "" {
		return nil
	}
	return b.podsNamed(name, address.Port, isInNamespace)
}

// podsNamed returns the pods with the given short name and port whose namespace satisfies
// isInNamespace. It returns nil if these pods are in different namespaces.
func (b *AddressBook[Server]) podsNamed(name, port string, isInNamespace func(string) bool) (servers []Server) {
	var namespaces []string
	for _, pod := range b.pods[hostAndPort{name, port}] {
		if isInNamespace(pod.namespace) {
			servers = append(servers, pod.server)
			if pod.namespace != "" {
				namespaces = append(namespaces, pod.namespace)
			}
		}
	}
	if len(slices.Compact(namespaces)) > 1 {
		return nil
	}
	return servers
}

// Service returns the headless Service in a host that has the form of a pod's name, or else "".
func (e Endpoint) Service() string {
	name, _ := e.splitNamespace()
	if _, service, _ := strings.Cut(name, "."); !strings.Contains(service, ".") {
		return service
	}
	return ""
}

// Namespace returns the namespace in the full name of a Kubernetes pod or Service, or "" if the host
// is any other name.
func (e Endpoint) Namespace() string {
	_, namespace := e.splitNamespace()
	return namespace
}

// splitNamespace splits the host NAME.NAMESPACE.svc, which may be followed by a domain. It returns
// any other host whole, with an empty namespace.
func (e Endpoint) splitNamespace() (name, namespace string) {
	qualified, _, isFull := strings.Cut(e.Host+".", ".svc.")
	if name, namespace, hasNamespace := strings.CutLast(qualified, "."); isFull && hasNamespace {
		return name, namespace
	}
	return e.Host, ""
}
