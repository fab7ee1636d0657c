package serverconfig

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Server is the configuration of one Restate server, or of identical replicas, from a
// restate.toml, a compose file, a Kubernetes manifest or a script. Its values may be secrets.
type Server struct {
	Source *text.Source
	// NodeName and ClusterName are empty if they are not set. One file may be shared by all nodes.
	NodeName, ClusterName text.Untrusted
	// Container describes the server's runtime environment. It is nil for a plain configuration
	// file, in which case the environment variables are unknown.
	Container *Container
	// Mounted is true for a configuration file that a container uses. Such a file is not a server
	// of its own.
	Mounted bool
	// SyntaxErrorPos is the position of the syntax error in the server's TOML file, or zero if there is
	// none. SyntaxError describes it, unless the capture lacks the file.
	SyntaxErrorPos text.Position
	SyntaxError    *SyntaxError

	entries     map[string]settingEntry
	flags       []variable
	offset      int64 // byte offset of the server's definition in Source
	hasFile     bool  // some settings come from a TOML file
	fileInvalid bool  // the TOML file could not be decoded
}

// A Container describes the container that runs a server, as declared in a compose file or a
// Kubernetes manifest.
type Container struct {
	// Name is the name of the compose service or Kubernetes workload.
	Name text.Untrusted
	// Replicas is the number of nodes that run with these settings.
	Replicas int
	// MemoryLimit is the container's memory limit in bytes, or 0 if it has none.
	MemoryLimit uint64
	// Release is the Restate release that the image tag names, or zero if it names none.
	Release cluster.Release
	// DataVolume identifies the volume that holds the data directory; it is empty if unknown.
	// EphemeralStorage describes where the data lives if it is deleted with the container, such as
	// "an emptyDir"; it is empty otherwise.
	DataVolume, EphemeralStorage string
	// UnstableHostname is true if every recreated container gets a new host name, which is the
	// default node name.
	UnstableHostname bool
	// UnresolvableHost is the host of the advertised address if the file defines no such host, and
	// empty otherwise.
	UnresolvableHost text.Untrusted
	// Probes are the container's HTTP health checks.
	Probes []Probe
	// Scope is the Kubernetes namespace, or the compose profiles that start the container. Servers
	// in different scopes do not run together.
	Scope string
	// HasExternalSettings is true if settings may also come from a source that was not read, such
	// as a secret or a script. An absent setting then need not have its default value.
	HasExternalSettings bool
	// IsOperated is true for a RestateCluster, whose pods the Restate operator defines.
	IsOperated bool
	// OperatorProvisions is true if the Kubernetes operator provisions the cluster, rather than a
	// node.
	OperatorProvisions bool
	// AdvertisesPodIP is true for a StatefulSet whose servers advertise the IP address of their
	// pod, explicitly or by default.
	AdvertisesPodIP bool

	// IsAutoscaled is true if an autoscaler in the manifest overrides Replicas.
	IsAutoscaled bool

	// isOverride is true if another file has to supply the image, as for compose.override.yaml or a
	// patch of Kustomize.
	isOverride bool
	// podDomain follows the name of a pod in its host name, and is "" unless a StatefulSet runs the
	// pods. It is SERVICE or, if the manifest shows the namespace, SERVICE.NAMESPACE.svc.
	podDomain string
	// runsScript is true if another program starts the server. It can override any setting.
	runsScript bool
	// hasReplicaCount is false if Replicas is only a guess.
	hasReplicaCount bool
	// hostname is the default node name, and nodeName the value of RESTATE_NODE_NAME in a pod.
	// Either may be empty, or contain ordinalPlaceholder. firstOrdinal is that of the first pod.
	hostname, nodeName string
	firstOrdinal       int
	// isOptional is true for a compose service that starts only with a profile.
	isOptional    bool
	mountedFiles  []string // paths, relative to the manifest, of files that may hold settings
	variableNames []string // names of all environment variables
}

// A Probe is an HTTP health check against the container itself.
type Probe struct {
	Port, Path string
	// Offset is the byte offset of the probe's path in the source.
	Offset int64
}

// A settingEntry is the value of one setting, and how and where it was set.
type settingEntry struct {
	value    any    // nil if unknown, such as a reference to a secret
	spelling string // name of the variable or flag; empty for a TOML file
	pos      func(setting string) text.Position
}

func newServer(source *text.Source, start int64) *Server {
	return &Server{Source: source, entries: make(map[string]settingEntry), offset: start}
}

// updateNames copies the settings node-name and cluster-name into NodeName and ClusterName.
func (s *Server) updateNames() {
	node, _ := s.Get("node-name").(string)
	cluster, _ := s.Get("cluster-name").(string)
	s.NodeName = text.Untrusted(node)
	s.ClusterName = text.Untrusted(cluster)
}

// Get returns the value of a setting by its full name, such as "worker.snapshots.destination". The
// value is a string, int64, float64, bool, []any or map[string]any, and may be a secret. It is nil
// if the setting is absent or its value is unknown.
func (s *Server) Get(setting string) any { return s.entries[setting].value }

// Has reports whether the setting, or any setting in the table of that name, is set.
func (s *Server) Has(setting string) bool { return s.findEntry(setting) != nil }

// findEntry returns the entry of setting, or of the alphabetically first setting in the table of
// that name. It returns nil if there is neither.
func (s *Server) findEntry(setting string) *settingEntry {
	if e, ok := s.entries[setting]; ok {
		return &e
	}
	first := ""
	for name := range s.entries {
		isFirst := first == "" || name < first
		if isFirst && strings.HasPrefix(name, setting+".") {
			first = name
		}
	}
	if e, ok := s.entries[first]; ok {
		return &e
	}
	return nil
}

// All yields the full name and value of every setting that is set, in name order.
func (s *Server) All() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for name, entry := range lists.SortedEntries(s.entries) {
			if !yield(name, entry.value) {
				return
			}
		}
	}
}

// HasInvalidValue reports whether setting has a value that the given release rejects.
func (s *Server) HasInvalidValue(setting string, release cluster.Release) bool {
	known := LookupSetting(setting)
	return known != nil && s.Get(setting) != nil && known.In(release).Rejects(s.Get(setting))
}

// RejectedFlags returns the positions of the command-line flags that another release accepts, and
// on which the given release exits. It returns none if a script receives the flags, or if the
// release is unknown or older than the catalog.
func (s *Server) RejectedFlags(release cluster.Release) map[string]text.Position {
	if oldest, _ := TestedRange(); release.Compare(oldest) < 0 || s.Container == nil || s.Container.runsScript {
		return nil
	}
	rejected := make(map[string]text.Position)
	for _, flag := range s.flags {
		known := LookupSetting(strings.TrimPrefix(flag.name, "--"))
		isUnread := known != nil && known.Flag != "" && !known.IsReadBy(release)
		isRemoved := flag.name == "--metadata-store-address" && release.Has(cluster.NoMetadataStoreFlag)
		if isUnread || isRemoved {
			rejected[flag.name] = s.Source.Pos(flag.offset, "")
		}
	}
	return rejected
}

// Strings returns the value of a setting that is a string or a list of strings. Elements of other
// types are skipped.
func (s *Server) Strings(setting string) (texts []string) {
	list, ok := s.Get(setting).([]any)
	if !ok {
		list = []any{s.Get(setting)}
	}
	for _, value := range list {
		if text, ok := value.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// Roles returns the roles with which the server starts: all, unless the setting roles lists some.
// ok is false if the setting is invalid, or may come from a source that was not read.
func (s *Server) Roles() (roles []cluster.Role, ok bool) {
	if !s.Has("roles") {
		return slices.Clone(cluster.Roles), s.showsAllSettings()
	}
	for _, name := range s.Strings("roles") {
		roles = append(roles, cluster.Role(name).Canonical())
	}
	runsScript := s.Container != nil && s.Container.runsScript
	return roles, s.Get("roles") != nil && !s.HasInvalidValue("roles", s.Release()) && !runsScript
}

// MetadataAddressesKey returns the setting that holds the server's list of metadata addresses. That is
// metadata-client.addresses, unless only the older metadata-client.address is set, which Restate
// takes for a list of one.
func (s *Server) MetadataAddressesKey() string {
	const current, older = "metadata-client.addresses", "metadata-client.address"
	isEmpty := !s.Has(current) || s.Get(current) != nil && len(s.Strings(current)) == 0
	if isEmpty && s.Has(older) {
		return older
	}
	return current
}

// MetadataAddresses returns the list of metadata addresses with which the server starts, which is
// empty by default. isShown is false if the list is invalid, or may come from a source that was not
// read, such as the file that an override extends.
func (s *Server) MetadataAddresses() (list []string, isShown bool) {
	key := s.MetadataAddressesKey()
	if !s.Has(key) {
		return nil, s.UsesDefault(key) && !s.Container.isOverride
	}
	return s.Strings(key), s.Get(key) != nil && !s.HasInvalidValue(key, s.Release())
}

// showsAllSettings reports whether every source of the server's settings was read.
func (s *Server) showsAllSettings() bool {
	return s.Container != nil && !s.Container.HasExternalSettings
}

// IsDisabled reports whether setting is explicitly set to false.
func (s *Server) IsDisabled(setting string) bool { return s.Get(setting) == false }

// AutoProvisions reports whether the server may provision a new cluster by itself: auto-provision
// is true, or it is known to be unset and so defaults to true.
func (s *Server) AutoProvisions() bool {
	if !s.Has("auto-provision") {
		return s.showsAllSettings()
	}
	return s.Get("auto-provision") == true
}

// HasVariable reports whether the container's environment has the variable, whether or not it is a
// Restate setting.
func (s *Server) HasVariable(variable string) bool {
	return s.Container != nil && slices.Contains(s.Container.variableNames, variable)
}

// FormatValue returns the value of a setting as a string, for comparing values. The result may be a
// secret.
func (s *Server) FormatValue(setting string) string { return fmt.Sprint(s.Get(setting)) }

// Pos returns the position at which setting is set. If it is not set, Pos returns the start of the
// file or of the container's definition.
func (s *Server) Pos(setting string) text.Position {
	if e := s.findEntry(setting); e != nil {
		return e.pos(setting)
	}
	return s.Source.Pos(s.offset, "")
}

// IsSetInFile reports whether setting is set in a TOML file rather than by a variable or a flag.
// For an unset setting, it reports whether the server has a TOML file.
func (s *Server) IsSetInFile(setting string) bool {
	if entry := s.findEntry(setting); entry != nil {
		return entry.spelling == ""
	}
	return s.hasFile
}

// Spelling returns the name under which the user set, or would set, the setting: its TOML key, its
// environment variable or its flag. It names the form that takes precedence, so changing that form
// has an effect.
func (s *Server) Spelling(setting string) string {
	if written := s.entries[setting].spelling; written != "" && !strings.HasPrefix(written, envPrefix) {
		return written
	}
	return s.SpellingLike(setting, setting)
}

// SpellingLike returns the name of setting in the form in which the setting neighbor is given: as
// an environment variable, or else as a TOML key.
func (s *Server) SpellingLike(setting, neighbor string) string {
	entry := s.findEntry(neighbor)
	hasOtherForm := entry != nil && !strings.HasPrefix(entry.spelling, envPrefix)
	if hasOtherForm || s.IsSetInFile(neighbor) {
		return setting
	}
	return VariableForSetting(setting)
}

// MissingRequired returns the required settings that are not set, keyed by the setting or table
// that requires them.
func (s *Server) MissingRequired() map[string][]string {
	missing := make(map[string][]string)
	for name, value := range s.All() {
		for _, need := range requirementsOf(name, value) {
			if !s.Has(need.setting) && !slices.Contains(missing[need.requiredBy], need.setting) {
				missing[need.requiredBy] = append(missing[need.requiredBy], need.setting)
			}
		}
	}
	return missing
}

// A requirement holds the full names of a setting, and of the setting or table that requires it.
type requirement struct{ setting, requiredBy string }

// requirementsOf returns what must also be set if the setting name has value: the required keys of
// each table on its path, and the siblings that the value requires.
func requirementsOf(name string, value any) (needs []requirement) {
	prefix := ""
	for part := range strings.SplitAfterSeq(name, ".") {
		prefix += part
		if table := LookupSetting(strings.TrimSuffix(prefix, ".")); table != nil {
			for _, key := range table.Requires["table"] {
				needs = append(needs, requirement{setting: table.Name + "." + key, requiredBy: table.Name})
			}
		}
	}
	choice, isString := value.(string)
	if known := LookupSetting(name); known != nil && isString {
		table, _ := splitName(name)
		for _, key := range known.Requires[choice] {
			needs = append(needs, requirement{setting: table + key, requiredBy: name})
		}
	}
	return needs
}

// MergeMountedFiles copies the settings of configuration files and env files into the containers
// that use these files. A container's own settings take precedence. Each element of the given list
// represents either a container or a file. If a container uses a file that is not in the list, its
// HasExternalSettings is set.
//
// MergeMountedFiles modifies the list and its elements, and returns the list without the env files
// that were merged.
func MergeMountedFiles(servers []*Server) []*Server {
	for _, server := range servers {
		for _, name := range server.MountedFiles() {
			i := slices.IndexFunc(servers, func(file *Server) bool {
				return file != server && string(file.Source.Name) == name
			})
			if i < 0 {
				server.Container.HasExternalSettings = true
				continue
			}
			server.mergeFile(servers[i])
		}
		if server.Container != nil {
			server.updateNames()
		}
	}
	return slices.DeleteFunc(servers, func(server *Server) bool { return server.Mounted && server.Container != nil })
}

// mergeFile adds the settings of a mounted file that the container does not set itself.
func (s *Server) mergeFile(file *Server) {
	file.Mounted = true
	s.hasFile = s.hasFile || file.hasFile
	if syntax := file.SyntaxError; s.SyntaxError == nil && syntax != nil && !syntax.IsAtPlaceholder {
		s.SyntaxError, s.SyntaxErrorPos = syntax, file.SyntaxErrorPos
	}
	s.Container.HasExternalSettings = s.Container.HasExternalSettings || file.fileInvalid
	if file.Container != nil { // an env file
		s.Container.variableNames = append(s.Container.variableNames, file.Container.variableNames...)
	}
	for setting, entry := range file.entries {
		if _, isSet := s.entries[setting]; !isSet {
			s.entries[setting] = entry
		}
	}
}

// MountedFiles returns the paths of the files that the server's container uses, in the same file
// system as Source.
func (s *Server) MountedFiles() (names []string) {
	if s.Container != nil {
		for _, name := range s.Container.mountedFiles {
			names = append(names, path.Join(path.Dir(string(s.Source.Name)), name))
		}
	}
	return names
}

// Release returns the Restate release that the container runs, or the zero Release if it is
// unknown.
func (s *Server) Release() (release cluster.Release) {
	if s.Container != nil {
		release = s.Container.Release
	}
	return release
}

// HasKnownDefaults reports whether the catalog's defaults apply to the settings that s leaves
// unset. It is false if the server's image is older than the oldest minor release in the catalog.
// Such releases have other defaults, and other names for some settings.
func (s *Server) HasKnownDefaults() bool {
	oldest, _ := TestedRange()
	oldest.Patch = 0
	return !cluster.Exactly(s.Release()).IsBefore(oldest)
}

// UsesDefault reports whether the server is known to run with the catalog's default for setting.
// Only the definition of a container can show that, because a file does not show the environment.
func (s *Server) UsesDefault(setting string) bool {
	return !s.Has(setting) && s.showsAllSettings() && s.HasKnownDefaults()
}

// Hides reports whether the server may take the value of setting from a source that the manifest
// names, but does not contain, such as a secret.
func (s *Server) Hides(setting string) bool {
	if entry, isSet := s.entries[setting]; isSet {
		return entry.value == nil
	}
	return s.Container != nil && s.Container.HasExternalSettings
}
