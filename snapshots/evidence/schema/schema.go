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
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A Registry is the decoded schema registry: the services and their deployments. It keeps only what
// rules need, and never the value of a header, a property or a URL component that may be secret.
type Registry struct {
	Document *documents.Document
	// Legacy is set for the format of Restate 1.4 and older (services and deployments), as opposed
	// to deployments_v2.
	Legacy bool
	// Deployments is sorted by id.
	Deployments []Deployment
	// Subscriptions is sorted by id.
	Subscriptions []Subscription
	// KafkaClusters lists the Kafka clusters that were created through the admin API (since Restate
	// 1.7), sorted by name. Those of restate.toml are not part of the registry.
	KafkaClusters []KafkaCluster
	// Secrets lists the suspected secrets in subscriptions and Kafka clusters.
	Secrets []Secret

	// latestDeployments maps service names to deployment ids. Only the legacy format has them.
	latestDeployments map[text.Untrusted]text.Untrusted
}

// A Deployment is a registered endpoint that hosts services.
type Deployment struct {
	ID text.Untrusted
	// Endpoint is the scheme, host and port of an HTTP endpoint. It is empty for a Lambda.
	Endpoint text.Untrusted
	// MinProtocol and MaxProtocol bound the service protocol versions that the SDK supports. They
	// are 0 if unknown.
	MinProtocol, MaxProtocol uint64
	SDK                      text.Untrusted
	Services                 []ServiceRevision
	// Secrets lists the suspected secrets in the deployment's address and headers, sorted by
	// description.
	Secrets []Secret
	// EndpointPos and ProtocolPos are the positions of the deployment's type and of its protocol
	// range, or of the deployment for an omitted field.
	EndpointPos, ProtocolPos text.Position
}

// A ServiceRevision is the revision of a service that one deployment hosts.
type ServiceRevision struct {
	Name     text.Untrusted
	Revision uint64
	// Public is true unless the service is hidden from the ingress.
	Public   bool
	Handlers []text.Untrusted
	// LazyState is set if the service or any of its handlers fetches state on demand instead of
	// receiving it with the invocation.
	LazyState bool
}

// HasHandler reports whether the service revision has the named handler.
func (s *ServiceRevision) HasHandler(handler text.Untrusted) bool {
	return slices.Contains(s.Handlers, handler)
}

// A Subscription feeds the records of a Kafka topic to a handler.
type Subscription struct {
	ID text.Untrusted
	// Service and Handler identify the handler that receives the records. They are "" if the sink
	// cannot be decoded.
	Service, Handler text.Untrusted
	// KafkaCluster names the source of the records. It is "" if the source cannot be decoded.
	KafkaCluster text.Untrusted
	Pos          text.Position
}

// A KafkaCluster is a named source of records for subscriptions.
type KafkaCluster struct {
	Name text.Untrusted
	Pos  text.Position
}

// A Secret describes where the registry seems to contain a secret. The secret value is not kept.
type Secret struct {
	// Description names the field, such as "header authorization".
	Description string
	// Owner names the object that has the field, such as "subscription sub_…". It is "" within a
	// deployment.
	Owner string
	Pos   text.Position
}

// A Service is a service with all deployments that host it.
type Service struct {
	Name text.Untrusted
	// Deployments is sorted newest first. New invocations go to the first deployment, while the
	// others finish the invocations that they started.
	Deployments []ServiceDeployment

	latestIsExplicit bool // the registry names the first deployment as the latest
}

// A ServiceDeployment pairs a deployment with the revision of a service that it hosts.
type ServiceDeployment struct {
	*Deployment
	*ServiceRevision
}

// NewestDeployments returns the deployments that host the newest revision of the service. If there
// are several, each node picks one independently.
func (s *Service) NewestDeployments() []ServiceDeployment {
	newest := s.Deployments[0].Revision
	if s.latestIsExplicit || newest == 0 {
		return s.Deployments[:1]
	}
	count := 1
	for count < len(s.Deployments) && s.Deployments[count].Revision == newest {
		count++
	}
	return s.Deployments[:count]
}

// Services returns all services, sorted by name. The receiver may be nil.
func (r *Registry) Services() (list []Service) {
	if r == nil {
		return nil
	}
	deployments := make(map[text.Untrusted][]ServiceDeployment)
	for i := range r.Deployments {
		deployment := &r.Deployments[i]
		for k := range deployment.Services {
			service := &deployment.Services[k]
			deployments[service.Name] = append(deployments[service.Name], ServiceDeployment{deployment, service})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(deployments)) {
		latest := r.latestDeployments[name] // empty since Restate 1.5
		rank := func(at ServiceDeployment) int {
			if at.ID == latest {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(deployments[name], func(a, b ServiceDeployment) int {
			return cmp.Or(rank(a)-rank(b), cmp.Compare(b.Revision, a.Revision))
		})
		list = append(list, Service{name, deployments[name], deployments[name][0].ID == latest})
	}
	return list
}

// ServicesByDeployment maps each deployment id to the services whose new invocations it receives,
// sorted by name.
func (r *Registry) ServicesByDeployment() map[text.Untrusted][]*ServiceRevision {
	serving := make(map[text.Untrusted][]*ServiceRevision)
	for _, service := range r.Services() {
		first := service.Deployments[0]
		serving[first.ID] = append(serving[first.ID], first.ServiceRevision)
	}
	return serving
}

// Decode decodes a schema_registry document. Because values may be secrets, it marks the source as
// having secrets and removes invalid and unknown values from the anomalies of document.
func Decode(document *documents.RawDocument) *Registry {
	document.Source.HasSecrets = true
	registry := &Registry{Document: document.Document, latestDeployments: make(map[text.Untrusted]text.Untrusted)}
	size, _ := document.Fields.Optional("size_before_masking", "size before masking", nil).UintUpTo(math.MaxUint32)
	document.SizeBeforeMasking = int64(size)
	registry.Legacy = !document.HasAnyField("deployments_v2") && document.HasAnyField("services", "deployments")
	document.DecodeList("deployments_v2", func(v text.Value) bool { return registry.addDeployment("", v) })
	document.DecodeList("deployments", func(v text.Value) bool {
		id, body, ok := v.Pair()
		return ok && registry.addDeployment(text.CloneUntrusted(id.Str), body)
	})
	document.DecodeList("subscriptions", registry.addSubscription)
	document.DecodeList("kafka_clusters", registry.addKafkaCluster)
	document.Fields.Get("services", "services").ForEach(func(name, service gjson.Result) bool {
		latest := service.Get("location.latest_deployment").String()
		registry.latestDeployments[text.CloneUntrusted(name.Str)] = text.CloneUntrusted(latest)
		return len(registry.latestDeployments) < text.MaxElements
	})
	slices.SortStableFunc(registry.Deployments, func(a, b Deployment) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortStableFunc(registry.Subscriptions, func(a, b Subscription) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortStableFunc(registry.KafkaClusters, func(a, b KafkaCluster) int { return cmp.Compare(a.Name, b.Name) })
	sortSecrets(registry.Secrets)
	for i := range document.Anomalies {
		if o := &document.Anomalies[i]; o.Kind == text.InvalidValue || o.Kind == text.UnknownValue {
			o.Value = "a value that is not shown"
		}
	}
	return registry
}

func sortSecrets(secrets []Secret) {
	slices.SortStableFunc(secrets, func(a, b Secret) int {
		return cmp.Or(cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Description, b.Description))
	})
}

// findSecretFields returns a Secret for each of fields whose name suggests one, unless its
// value is masked. kind is the noun for such a field, such as "header".
func findSecretFields(fields text.Value, kind, owner string) (secrets []Secret) {
	fields.ForEach(func(name, value gjson.Result) bool {
		isSecret := documents.IsSecretName(name.Str) && value.Str != serverconfig.Redacted
		if fields.IsObject() && isSecret && len(secrets) < documents.MaxGaps {
			secrets = append(secrets, Secret{
				Description: kind + " " + text.Untrusted(strings.ToLower(name.Str)).String(),
				Owner:       owner,
				Pos:         fields.Pos(),
			})
		}
		return true
	})
	return secrets
}

// addDeployment decodes a deployment in either format, and reports whether it succeeded. In the
// legacy format the caller passes the id, and most fields are nested in "metadata".
func (r *Registry) addDeployment(id text.Untrusted, entry text.Value) bool {
	details := entry
	if metadata := entry.Find("metadata"); metadata.Get("supported_protocol_versions").Exists() {
		details = metadata
	}
	deployment := Deployment{
		ID:          cmp.Or(id, text.CloneUntrusted(entry.Get("id").Str)),
		ProtocolPos: entry.Pos(),
		SDK:         text.CloneUntrusted(details.Get("sdk_version").Str),
	}
	if !entry.IsObject() || deployment.ID == "" {
		return false
	}
	deployment.decodeEndpoint(details.Find("ty"))
	if protocols := details.Find("supported_protocol_versions"); !protocols.IsNull() {
		lacksBound := !protocols.Get("start").Exists() || !protocols.Get("end").Exists()
		if protocols.IsObject() && lacksBound {
			return false
		}
		deployment.ProtocolPos = protocols.Pos()
		protocol := func(end, what string) uint64 {
			bound := protocols.Find(end).WithName(what + " protocol of deployment " + deployment.ID.String())
			n, _ := bound.UintUpTo(math.MaxInt32)
			return n
		}
		deployment.MinProtocol = protocol("start", "lowest")
		deployment.MaxProtocol = protocol("end", "highest")
	}
	headers := details.Find("delivery_options.additional_headers")
	deployment.Secrets = append(deployment.Secrets, findSecretFields(headers, "header", "")...)
	sortSecrets(deployment.Secrets)
	deployment.Services = decodeServices(entry.Get("services"))
	r.Deployments = append(r.Deployments, deployment)
	return true
}

// decodeServices returns the services of a deployment, sorted by name. list is an object keyed by
// name, an array of services, or an array of pairs.
func decodeServices(list gjson.Result) (services []ServiceRevision) {
	list.ForEach(func(name, service gjson.Result) bool {
		if service.IsArray() {
			name, service = service.Get("0"), service.Get("1")
		}
		if service.IsObject() {
			services = append(services, decodeServiceRevision(name.Str, service))
		}
		return len(services) < text.MaxElements
	})
	slices.SortStableFunc(services, func(a, b ServiceRevision) int { return cmp.Compare(a.Name, b.Name) })
	return services
}

func decodeServiceRevision(name string, entry gjson.Result) ServiceRevision {
	service := ServiceRevision{
		Name:   text.CloneUntrusted(cmp.Or(entry.Get("name").Str, name)),
		Public: entry.Get("public").Type != gjson.False,
	}
	service.Revision, _, _ = text.ParseUint(entry.Get("revision"))
	service.LazyState = entry.Get("enable_lazy_state").Bool()
	// A handler may be a pair of name and body, in which the path "1" selects the body.
	entry.Get("handlers").ForEach(func(key, handler gjson.Result) bool {
		if !service.LazyState {
			service.LazyState = handler.Get("enable_lazy_state").Bool() || handler.Get("1.enable_lazy_state").Bool()
		}
		if name := cmp.Or(handler.Get("name").Str, handler.Get("1.name").Str, key.Str); name != "" {
			service.Handlers = append(service.Handlers, text.CloneUntrusted(name))
		}
		return len(service.Handlers) < text.MaxElements
	})
	return service
}

// passwordPattern matches an address with a password, also if an unescaped "/", "?" or "#" in it makes
// a URL parser take its start for a port. After a valid port, an "@" that begins a segment of the path,
// or is in the query, does not count.
var passwordPattern = text.LazyRegexp(`^\w+://[^/?#:\[]*:(\d*@|\d*[^\d/?#].*@|\d*/[^?#]*[^/?#]@)`)

// decodeEndpoint sets Endpoint from the deployment's type, and records any secrets in its HTTP
// address.
func (d *Deployment) decodeEndpoint(endpoint text.Value) {
	d.EndpointPos = endpoint.Pos()
	address := endpoint.Get("Http.address").Str
	if passwordPattern().MatchString(address) {
		d.Secrets = append(d.Secrets, Secret{Description: "password in the address", Pos: endpoint.Pos()})
	}
	parsed, err := url.Parse(address)
	if err != nil || parsed.Host == "" {
		return
	}
	d.Endpoint = text.CloneUntrusted(parsed.Scheme + "://" + parsed.Host)
	for key := range parsed.Query() {
		if documents.IsSecretParameter(key) {
			d.Secrets = append(d.Secrets, Secret{
				Description: "parameter " + text.Untrusted(strings.ToLower(key)).String() + " of the address",
				Pos:         endpoint.Pos(),
			})
		}
	}
}

// splitNamedEntry returns the name and body of an entry that is either a pair [name, body] or an
// object with its name in field.
func splitNamedEntry(v text.Value, field string) (name text.Untrusted, body text.Value) {
	if v.IsArray() {
		id, body, _ := v.Pair()
		return text.CloneUntrusted(id.Str), body
	}
	return text.CloneUntrusted(v.Get(field).Str), v
}

func (r *Registry) addSubscription(v text.Value) bool {
	id, body := splitNamedEntry(v, "id")
	if !body.IsObject() {
		return false
	}
	subscription := Subscription{ID: cmp.Or(id, text.CloneUntrusted(body.Get("id").Str)), Pos: body.Pos()}
	subscription.Service, subscription.Handler = decodeSink(body.Get("sink"), 0)
	subscription.KafkaCluster = text.CloneUntrusted(body.Get("source.Kafka.cluster").Str)
	owner := "subscription " + subscription.ID.String()
	r.Secrets = append(r.Secrets, findSecretFields(body.Find("metadata"), "property", owner)...)
	r.Subscriptions = append(r.Subscriptions, subscription)
	return true
}

// decodeSink extracts the target service and handler from a subscription's sink. Depending on the
// release, they are nested in objects of varying names, or written as service://Greeter/greet.
func decodeSink(sink gjson.Result, depth int) (service, handler text.Untrusted) {
	switch {
	case sink.Type == gjson.String:
		if rest, ok := strings.CutPrefix(sink.Str, "service://"); ok {
			name, method, _ := strings.Cut(rest, "/")
			return text.CloneUntrusted(name), text.CloneUntrusted(method)
		}
		return "", ""
	case !sink.IsObject() || depth > 6:
		return "", ""
	}
	service = text.CloneUntrusted(cmp.Or(sink.Get("name").Str, sink.Get("service").Str, sink.Get("service_name").Str))
	handler = text.CloneUntrusted(cmp.Or(sink.Get("handler").Str, sink.Get("handler_name").Str))
	if service != "" && handler != "" {
		return service, handler
	}
	for _, inner := range sink.ForEach {
		service, handler = decodeSink(inner, depth+1)
		if service != "" {
			break
		}
	}
	return service, handler
}

func (r *Registry) addKafkaCluster(v text.Value) bool {
	name, body := splitNamedEntry(v, "name")
	name = cmp.Or(name, text.CloneUntrusted(body.Get("name").Str))
	if name == "" {
		return false
	}
	r.KafkaClusters = append(r.KafkaClusters, KafkaCluster{name, body.Pos()})
	owner := "Kafka cluster " + name.String()
	r.Secrets = append(r.Secrets, findSecretFields(body.Find("properties"), "property", owner)...)
	return true
}
