package serverconfig

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Server is what a file sets for a server: its restate.toml, a compose file, a manifest or a script. It holds secrets.
type Server struct {
	Source *text.Source
	// NodeName and ClusterName are empty where nothing sets them: a file may be that of all nodes.
	NodeName, ClusterName text.Untrusted
	// Container is what the server runs in; nil for a configuration file, which does not tell what the environment sets.
	Container *Container
	// Mounted is true for a file that a container uses: it is then no server of its own.
	Mounted bool
	// NoTOML is where the file that a container uses stops being TOML; the zero value if all is well.
	NoTOML text.Position

	entries map[string]entry
	start   int64 // in the source
	hasFile bool  // for settings, beside variables
	unread  bool  // the file
}

// A Container is what a compose file or a manifest says of the container that a server runs in.
type Container struct {
	// Name is that of the service or the workload.
	Name text.Untrusted
	// Nodes is how many nodes run with the same settings.
	Nodes int
	// Memory is the limit of the container, in bytes; 0 without one.
	Memory uint64
	// Release is the zero Release if the image does not tell it.
	Release cluster.Release
	// Volume is what the data directory is kept on; empty if that is not known. Lost says where the data is if it is deleted with the container.
	Volume, Lost string
	// Renamed is true if each new container has another host name, which is the name of the node by default.
	Renamed bool
	// Nowhere is the host of the advertised address if nothing has this name.
	Nowhere text.Untrusted
	// Probes are what the container is asked to tell whether it is healthy.
	Probes []Probe
	// Scope is the namespace, or the profiles that start the container. Servers of different ones do not run together.
	Scope string
	// Open is true if more can be set elsewhere, such as in a secret or by a script: what is missing need not have its default then.
	Open bool
	// Provisioned is true if an operator makes the cluster, and not a node.
	Provisioned bool

	mounts []string // files beside the manifest that may hold settings
	names  []string // of all variables
}

// A Probe is a request by HTTP to the container itself.
type Probe struct {
	Port, Path string
	// Start is where the path stands in the source.
	Start int64
}

// An entry is what somebody wrote for a setting.
type entry struct {
	value   any    // nil if it comes from elsewhere
	written string // the variable or the flag; empty in a file
	at      func(setting string) text.Position
}

func newServer(source *text.Source, start int64) *Server {
	return &Server{Source: source, entries: make(map[string]entry), start: start}
}

func (s *Server) name() {
	node, _ := s.Get("node-name").(string)
	cluster, _ := s.Get("cluster-name").(string)
	s.NodeName, s.ClusterName = text.Untrusted(node), text.Untrusted(cluster)
}

// Get returns a setting by its whole name, such as "worker.snapshots.destination": a text, an int64, a float64, a truth value, a list or a table;
// nil if nobody set it, or if its value comes from elsewhere. It may be a secret.
func (s *Server) Get(setting string) any { return s.entries[setting].value }

// Has reports whether somebody set the setting, or something in the table of this name.
func (s *Server) Has(setting string) bool { return s.find(setting) != nil }

func (s *Server) find(setting string) *entry {
	if e, ok := s.entries[setting]; ok {
		return &e
	}
	first := ""
	for name := range s.entries {
		if strings.HasPrefix(name, setting+".") && (first == "" || name < first) {
			first = name
		}
	}
	if e, ok := s.entries[first]; ok {
		return &e
	}
	return nil
}

// All yields every setting with its whole name, in ascending order.
func (s *Server) All() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for _, name := range slices.Sorted(maps.Keys(s.entries)) {
			if !yield(name, s.entries[name].value) {
				return
			}
		}
	}
}

// Refused reports whether servers refuse the value of a setting.
func (s *Server) Refused(setting string) bool {
	known := Find(setting)
	return known != nil && s.Get(setting) != nil && known.Refuses(s.Get(setting))
}

// Texts is a setting that is a text, or a list of them.
func (s *Server) Texts(setting string) (texts []string) {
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

// Off reports whether a setting is the truth value false.
func (s *Server) Off(setting string) bool { return s.Get(setting) == false }

// Provisions reports whether a server with these settings may start a cluster of its own. By default it does, if nothing else sets it.
func (s *Server) Provisions() bool {
	return s.Get("auto-provision") == true || !s.Has("auto-provision") && s.Container != nil && !s.Container.Open
}

// Reads reports whether the environment of the container has a variable, be it a setting or not.
func (s *Server) Reads(variable string) bool {
	return s.Container != nil && slices.Contains(s.Container.names, variable)
}

// Value is a setting in a form that tells different values apart. It may be a secret.
func (s *Server) Value(setting string) string { return fmt.Sprint(s.Get(setting)) }

// At is where something is set; the beginning of the file or of the container where that cannot be told.
func (s *Server) At(setting string) text.Position {
	if e := s.find(setting); e != nil {
		return e.at(setting)
	}
	return s.Source.At(s.start, "")
}

// InFile reports whether a setting stands in a file, and not in a variable or on the command line.
func (s *Server) InFile(setting string) bool {
	e := s.find(setting)
	return e != nil && e.written == "" || e == nil && s.hasFile
}

// Written is how somebody wrote a setting, or would write it: as it is in a file, as a variable, or as a flag. Changing that has an effect.
func (s *Server) Written(setting string) string {
	if written := s.entries[setting].written; written != "" && !strings.HasPrefix(written, prefix) {
		return written
	}
	return s.Spelt(setting, setting)
}

// Spelt is how to write a setting where another one stands: as it is in a file, or as a variable.
func (s *Server) Spelt(setting, here string) string {
	e := s.find(here)
	if s.InFile(here) || e != nil && !strings.HasPrefix(e.written, prefix) {
		return setting
	}
	return VariableOf(setting)
}

// Missing returns what must stand beside the settings that somebody set, by the setting or the table that needs it.
func (s *Server) Missing() map[string][]string {
	missing := make(map[string][]string)
	check := func(setting, table string, needs []string) {
		for _, name := range needs {
			name = table + name
			if !s.Has(name) && !slices.Contains(missing[setting], name) {
				missing[setting] = append(missing[setting], name)
			}
		}
	}
	for name, value := range s.All() {
		known, table := Find(name), ""
		for part := range strings.SplitAfterSeq(name, ".") {
			table += part
			if outer := Find(strings.TrimSuffix(table, ".")); outer != nil {
				check(outer.Name, outer.Name+".", outer.Needs["table"])
			}
		}
		if word, ok := value.(string); ok && known != nil {
			table, _ = split(name)
			check(name, table, known.Needs[word])
		}
	}
	return missing
}

// Mount adds to the containers what stands in the files that they use, if these were read as well. Files of variables are no servers of their own.
func Mount(servers []*Server) []*Server {
	for _, s := range servers {
		for _, name := range s.Mounts() {
			i := slices.IndexFunc(servers, func(file *Server) bool { return file != s && string(file.Source.Name) == name })
			if i < 0 {
				s.Container.Open = true
				continue
			}
			file := servers[i]
			file.Mounted, s.hasFile = true, s.hasFile || file.hasFile
			s.NoTOML, s.Container.Open = cmp.Or(s.NoTOML, file.NoTOML), s.Container.Open || file.unread
			if file.Container != nil { // variables
				s.Container.names = append(s.Container.names, file.Container.names...)
			}
			for setting, e := range file.entries {
				if _, set := s.entries[setting]; !set {
					s.entries[setting] = e
				}
			}
		}
		s.name()
	}
	return slices.DeleteFunc(servers, func(s *Server) bool { return s.Mounted && s.Container != nil })
}

// Mounts are the paths of the files that the server's container uses, beside the file that says so.
func (s *Server) Mounts() (names []string) {
	if s.Container != nil {
		for _, name := range s.Container.mounts {
			names = append(names, path.Join(path.Dir(string(s.Source.Name)), name))
		}
	}
	return names
}

// Release is the one that the container runs; the zero Release if that is not known.
func (s *Server) Release() (release cluster.Release) {
	if s.Container != nil {
		release = s.Container.Release
	}
	return release
}
