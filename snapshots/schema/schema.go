// Package schema reads the schema registry of a cluster: its deployments, services and subscriptions.
package schema

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Registry is the schema registry: which services there are, and where they are deployed. It holds no more than rules
// need: no header, no property and no part of an address that may be a secret is ever kept.
type Registry struct {
	Document *documents.Document
	// Legacy is true for the shape that Restate up to 1.4 writes (services and deployments), false for deployments_v2.
	Legacy bool
	// Deployments are in ascending order of ids.
	Deployments []Deployment
	// Subscriptions are in ascending order of ids.
	Subscriptions []Subscription
	// Secrets are the places outside of deployments that seem to hold secrets.
	Secrets []Secret

	latest map[text.Untrusted]text.Untrusted // the deployment of each service in the legacy shape
}

// A Deployment is an endpoint that serves services.
type Deployment struct {
	ID text.Untrusted
	// Endpoint is the scheme, host and port of an HTTP endpoint. It is empty for a Lambda.
	Endpoint text.Untrusted
	// ProtocolStart and ProtocolEnd are the lowest and the highest service protocol that the SDK speaks; 0 where unknown.
	ProtocolStart, ProtocolEnd uint64
	SDK                        text.Untrusted
	Services                   []ServiceRevision
	// Secrets are the names of what seems to hold a secret, in ascending order.
	Secrets []Secret
	// EndpointAt is its type, ProtocolAt the range of protocols; the deployment where that is left out.
	EndpointAt, ProtocolAt text.Position
}

// A ServiceRevision is a service as one deployment serves it.
type ServiceRevision struct {
	Name     text.Untrusted
	Revision uint64
	// Public is true unless the service is hidden from the ingress.
	Public   bool
	Handlers []text.Untrusted
	// Lazy is true if a handler fetches its state when it needs it, and does not get it with the invocation.
	Lazy bool
}

// Has reports whether the service has a handler.
func (s *ServiceRevision) Has(handler text.Untrusted) bool {
	return slices.Contains(s.Handlers, handler)
}

// A Subscription feeds the records of a Kafka topic to a handler.
type Subscription struct {
	ID text.Untrusted
	// Service and Handler are where records go; empty where it cannot be told.
	Service, Handler text.Untrusted
	At               text.Position
}

// A Secret is a value that seems to be a secret, by the place that it has. The value itself is not kept.
type Secret struct {
	// What says which place it is, such as "header authorization".
	What string
	// Of says what the place belongs to, such as "subscription sub_…"; empty within a deployment.
	Of string
	At text.Position
}

// A Service is one that deployments serve.
type Service struct {
	Name text.Untrusted
	// By are its deployments. New invocations go to the first one, and older ones finish what they have begun.
	By []ServedBy

	settled bool // the registry names the first one
}

// ServedBy is a service at one deployment.
type ServedBy struct {
	*Deployment
	*ServiceRevision
}

// Newest are the deployments that have the newest revision of the service. If there are several, each node chooses one for itself.
func (s *Service) Newest() []ServedBy {
	newest := 1
	for newest < len(s.By) && !s.settled && s.By[0].Revision > 0 && s.By[newest].Revision == s.By[0].Revision {
		newest++
	}
	return s.By[:newest]
}

// Services are in order of names. It may be called on nil.
func (r *Registry) Services() (list []Service) {
	if r == nil {
		return nil
	}
	by := make(map[text.Untrusted][]ServedBy)
	for i := range r.Deployments {
		deployment := &r.Deployments[i]
		for k := range deployment.Services {
			service := &deployment.Services[k]
			by[service.Name] = append(by[service.Name], ServedBy{deployment, service})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(by)) {
		latest := r.latest[name] // empty from Restate 1.5 on
		rank := func(at ServedBy) int {
			if at.ID == latest {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(by[name], func(a, b ServedBy) int {
			return cmp.Or(rank(a)-rank(b), cmp.Compare(b.Revision, a.Revision))
		})
		list = append(list, Service{name, by[name], by[name][0].ID == latest})
	}
	return list
}

// Serving are the services whose new invocations go to each deployment, by its id and in order of names.
func (r *Registry) Serving() map[text.Untrusted][]*ServiceRevision {
	serving := make(map[text.Untrusted][]*ServiceRevision)
	for _, service := range r.Services() {
		first := service.By[0]
		serving[first.ID] = append(serving[first.ID], first.ServiceRevision)
	}
	return serving
}

// Decode makes the schema registry of a document. What is odd about its values is not noted with them: they may be secrets.
func Decode(d *documents.RawDocument) *Registry {
	d.Source.Secret = true
	r := &Registry{Document: d.Document, latest: make(map[text.Untrusted]text.Untrusted)}
	r.Legacy = !d.Has("deployments_v2") && d.Has("services", "deployments")
	d.Each("deployments_v2", func(v text.Value) bool { return r.addDeployment("", v) })
	d.Each("deployments", func(v text.Value) bool {
		id, body, ok := v.Pair()
		return ok && r.addDeployment(text.Kept(id.Str), body)
	})
	d.Each("subscriptions", r.addSubscription)
	d.Each("kafka_clusters", r.addKafkaCluster)
	d.Fields.Get("services", "services").ForEach(func(name, service gjson.Result) bool {
		r.latest[text.Kept(name.Str)] = text.Kept(service.Get("location.latest_deployment").String())
		return len(r.latest) < text.MaxElements
	})
	slices.SortStableFunc(r.Deployments, func(a, b Deployment) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortStableFunc(r.Subscriptions, func(a, b Subscription) int { return cmp.Compare(a.ID, b.ID) })
	sortSecrets(r.Secrets)
	for i := range d.Oddities {
		if o := &d.Oddities[i]; o.Kind == text.InvalidValue || o.Kind == text.UnknownValue {
			o.Value = "a value that is not shown"
		}
	}
	return r
}

func sortSecrets(secrets []Secret) {
	slices.SortStableFunc(secrets, func(a, b Secret) int { return cmp.Or(cmp.Compare(a.Of, b.Of), cmp.Compare(a.What, b.What)) })
}

// secretsIn are the fields of an object whose names stand for secrets.
func secretsIn(v text.Value, kind, of string) (secrets []Secret) {
	v.ForEach(func(name, _ gjson.Result) bool {
		if v.IsObject() && documents.SeemsSecret(name.Str) && len(secrets) < documents.MaxGaps {
			secrets = append(secrets, Secret{What: kind + " " + text.Untrusted(strings.ToLower(name.Str)).String(), Of: of, At: v.At()})
		}
		return true
	})
	return secrets
}

// addDeployment takes over one deployment of either shape. In the legacy one the id stands before it, and most of it within
// metadata.
func (r *Registry) addDeployment(id text.Untrusted, v text.Value) bool {
	about := v
	if metadata := v.Find("metadata"); metadata.Get("supported_protocol_versions").Exists() {
		about = metadata
	}
	d := Deployment{ID: cmp.Or(id, text.Kept(v.Get("id").Str)), ProtocolAt: v.At(), SDK: text.Kept(about.Get("sdk_version").Str)}
	if !v.IsObject() || d.ID == "" {
		return false
	}
	d.address(about.Find("ty"))
	if protocols := about.Find("supported_protocol_versions"); !protocols.IsNull() {
		d.ProtocolAt = protocols.At()
		protocol := func(end, what string) uint64 {
			n, _ := protocols.Find(end).Called(what + " protocol of deployment " + d.ID.String()).UpTo(math.MaxInt32)
			return n
		}
		d.ProtocolStart, d.ProtocolEnd = protocol("start", "lowest"), protocol("end", "highest")
	}
	d.Secrets = append(d.Secrets, secretsIn(about.Find("delivery_options.additional_headers"), "header", "")...)
	sortSecrets(d.Secrets)
	// The services are an object by their names, a list of services, or one of pairs.
	v.Get("services").ForEach(func(name, service gjson.Result) bool {
		if service.IsArray() {
			name, service = service.Get("0"), service.Get("1")
		}
		if service.IsObject() {
			d.Services = append(d.Services, serviceRevision(name.Str, service))
		}
		return len(d.Services) < text.MaxElements
	})
	slices.SortStableFunc(d.Services, func(a, b ServiceRevision) int { return cmp.Compare(a.Name, b.Name) })
	r.Deployments = append(r.Deployments, d)
	return true
}

func serviceRevision(name string, v gjson.Result) ServiceRevision {
	s := ServiceRevision{Name: text.Kept(cmp.Or(v.Get("name").Str, name)), Public: v.Get("public").Type != gjson.False}
	s.Revision, _, _ = text.ParseUint(v.Get("revision"))
	s.Lazy = v.Get("enable_lazy_state").Bool()
	v.Get("handlers").ForEach(func(key, handler gjson.Result) bool {
		s.Lazy = s.Lazy || handler.Get("enable_lazy_state").Bool() || handler.Get("1.enable_lazy_state").Bool()
		if name := cmp.Or(handler.Get("name").Str, handler.Get("1.name").Str, key.Str); name != "" {
			s.Handlers = append(s.Handlers, text.Kept(name))
		}
		return len(s.Handlers) < text.MaxElements
	})
	return s
}

// address keeps of the deployment's type where it is, and notes what in it seems to be a secret.
func (d *Deployment) address(v text.Value) {
	d.EndpointAt = v.At()
	parsed, err := url.Parse(v.Get("Http.address").Str)
	if err != nil || parsed.Host == "" {
		return
	}
	d.Endpoint = text.Kept(parsed.Scheme + "://" + parsed.Host)
	if _, has := parsed.User.Password(); has {
		d.Secrets = append(d.Secrets, Secret{What: "password in the address", At: v.At()})
	}
	for key := range parsed.Query() {
		if documents.SecretParameter(key) {
			d.Secrets = append(d.Secrets, Secret{What: "parameter " + text.Untrusted(strings.ToLower(key)).String() + " of the address", At: v.At()})
		}
	}
}

// named takes an entry [name, body] apart, or a body that has its name in a field.
func named(v text.Value, field string) (name text.Untrusted, body text.Value) {
	if v.IsArray() {
		id, body, _ := v.Pair()
		return text.Kept(id.Str), body
	}
	return text.Kept(v.Get(field).Str), v
}

func (r *Registry) addSubscription(v text.Value) bool {
	id, body := named(v, "id")
	if !body.IsObject() {
		return false
	}
	s := Subscription{ID: cmp.Or(id, text.Kept(body.Get("id").Str)), At: body.At()}
	s.Service, s.Handler = sink(body.Get("sink"), 0)
	r.Secrets = append(r.Secrets, secretsIn(body.Find("metadata"), "property", "subscription "+s.ID.String())...)
	r.Subscriptions = append(r.Subscriptions, s)
	return true
}

// sink finds the service and handler that records go to. The releases wrap them in objects of many names, or write
// service://Greeter/greet.
func sink(v gjson.Result, depth int) (service, handler text.Untrusted) {
	switch {
	case v.Type == gjson.String:
		if rest, ok := strings.CutPrefix(v.Str, "service://"); ok {
			name, method, _ := strings.Cut(rest, "/")
			return text.Kept(name), text.Kept(method)
		}
		return "", ""
	case !v.IsObject() || depth > 6:
		return "", ""
	}
	service = text.Kept(cmp.Or(v.Get("name").Str, v.Get("service").Str, v.Get("service_name").Str))
	handler = text.Kept(cmp.Or(v.Get("handler").Str, v.Get("handler_name").Str))
	if service != "" && handler != "" {
		return service, handler
	}
	service, handler = "", ""
	v.ForEach(func(_, inner gjson.Result) bool {
		service, handler = sink(inner, depth+1)
		return service == ""
	})
	return service, handler
}

func (r *Registry) addKafkaCluster(v text.Value) bool {
	name, body := named(v, "name")
	name = cmp.Or(name, text.Kept(body.Get("name").Str))
	if name == "" {
		return false
	}
	r.Secrets = append(r.Secrets, secretsIn(body.Find("properties"), "property", "Kafka cluster "+name.String())...)
	return true
}
