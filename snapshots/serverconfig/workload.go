package serverconfig

import (
	"cmp"
	"maps"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A workload is a container that may run restate-server, as it stands in a manifest.
type workload struct {
	Container
	at    int64
	image string
	// cluster is its name if the manifest gives it one.
	cluster string
	// files stand in the manifest itself. One without a name is the server's; the others may be for other programs.
	files []field
	// volumes are what its directories are kept on, by their paths. One without a name is deleted with the container.
	volumes   map[string]string
	variables []variable
	arguments []*value
	// isSet is true for a StatefulSet, which is there to keep data.
	isSet bool
	// hosts are all names in the network of the container, and service is that of a StatefulSet; empty if they are not known.
	hosts   []string
	service string
}

// serverImage matches the images of restate-server, from any registry.
var serverImage = regexp.MustCompile(`(?i)(^|/)restate(-server)?([:@]|$)`)

// isServer reports whether a container runs restate-server. An image that is filled in later counts if the environment has settings of a server.
func (w *workload) isServer() bool {
	name, _, _ := strings.Cut(w.image, ":")
	if strings.ContainsAny(name, "${}") || w.image == "" {
		return slices.ContainsFunc(w.variables, func(v variable) bool {
			known := Find(settingOf(v.name))
			return known != nil && !known.isTable() && strings.HasPrefix(v.name, prefix) // clients have RESTATE_ADMIN and RESTATE_INGRESS
		})
	}
	return serverImage.MatchString(w.image)
}

// keep notes what a directory is kept on.
func (w *workload) keep(directory, volume string) {
	if w.volumes == nil {
		w.volumes = make(map[string]string)
	}
	w.volumes[path.Clean(directory)] = volume
}

// mostArguments is more than a server has flags.
const mostArguments = 200

// run takes over a command line, which is a list or one text. One that starts something else than the server is a script, which may set anything.
func (w *workload) run(command *value, hasProgram bool) {
	words := command.list()
	if command != nil && len(words) == 0 {
		for word := range strings.FieldsSeq(command.text) {
			words = append(words, &value{text: strings.Trim(word, `"'`), starts: command.starts})
		}
	}
	for i, word := range words {
		switch {
		case word == nil || len(w.arguments) == mostArguments:
		case i == 0 && hasProgram && !strings.HasPrefix(word.text, "-"):
			w.Open = w.Open || path.Base(word.text) != "restate-server"
		default:
			w.arguments = append(w.arguments, word)
		}
	}
}

var ofItself = text.LazyRegexp(`//(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):(\d{1,5})(/[\w/-]*)`)

// ask notes the addresses in a command that asks the container whether it is healthy.
func (w *workload) ask(command []*value) {
	for _, word := range command {
		for _, match := range ofItself().FindAllStringSubmatch(word.str(), -1) {
			w.Probes = append(w.Probes, Probe{match[1], match[2], word.start()})
		}
	}
}

// server puts the settings together: variables win over files, and the command line over both.
func (w *workload) server(source *text.Source) *Server {
	source.Secret = true
	s := newServer(source, w.at)
	s.Container = &w.Container
	set := func(setting, written string, value any, offset int64) {
		s.add("", map[string]any{setting: value}, entry{written: written, at: func(string) text.Position { return source.At(offset, "") }})
	}
	if w.cluster != "" {
		set("cluster-name", "", w.cluster, w.at)
	}
	flags := w.flags()
	w.readFiles(s, cmp.Or(last(flags, "-c"), last(flags, "--config-file"), last(w.variables, fileVariable)))
	for _, own := range []bool{true, false} {
		for _, v := range w.variables {
			w.names = append(w.names, v.name)
			if setting := settingOf(v.name); setting != "" && own == strings.HasPrefix(v.name, prefix) {
				set(setting, v.name, v.parse(setting), v.at)
			}
		}
	}
	for _, flag := range flags {
		setting := strings.TrimPrefix(flag.name, "--")
		if known := Find(setting); known != nil && known.Flag != "" {
			set(setting, flag.name, flag.parse(setting), flag.at)
		} else if setting == "production" && !s.Has("auto-provision") {
			set("auto-provision", flag.name, false, flag.at)
		}
	}
	w.Release = releaseOf(w.image)
	w.findData(s)
	w.findHost()
	s.name()
	return s
}

// last is the value of the last variable or flag with a name; empty if there is none.
func last(variables []variable, name string) (value string) {
	for _, v := range variables {
		if v.name == name {
			value = v.value
		}
	}
	return value
}

// flags are those of the command line, with their values. A list can be given in parts.
func (w *workload) flags() (flags []variable) {
	for _, argument := range w.arguments {
		given := argument.text
		if strings.HasPrefix(given, "-") {
			name, value, _ := strings.Cut(given, "=")
			flags = append(flags, variable{name: name, value: last(flags, name), at: argument.start()})
			given = value
		}
		if len(flags) > 0 {
			flag := &flags[len(flags)-1]
			flag.value = strings.Trim(flag.value+","+given, ",")
			flag.unknown = strings.Contains(flag.value, "$")
		}
	}
	return flags
}

// readFiles reads the file that the server is told to read, or else those that look like its configuration: a script may name them.
func (w *workload) readFiles(s *Server, configured string) {
	files := slices.DeleteFunc(slices.Clone(w.files), func(file field) bool { return file.name != path.Base(configured) })
	if len(files) == 0 {
		files = configurations(w.files)
	}
	for _, file := range files {
		s.read([]byte(file.str()), nil, func(offset int64) text.Position {
			return s.Source.At(file.line(strings.Count(file.str()[:offset], "\n")), "")
		})
	}
	if volume, inside, _ := w.volumeAt(configured); configured != "" && (strings.HasPrefix(volume, ".") || inside == "") {
		w.mount(volume + inside)
	}
	w.Open = w.Open || s.unread || configured != "" && len(files)+len(w.mounts) == 0
}

// configurations are those files that are for a server of Restate.
func configurations(files []field) []field {
	return slices.DeleteFunc(slices.Clone(files), func(file field) bool {
		table, _ := decode([]byte(file.str()))
		return file.name != "" && file.name != usualName && !ofServer(table)
	})
}

// volumeAt returns what a path of the container is kept on, and the rest of the path within that.
func (w *workload) volumeAt(name string) (volume, inside string, kept bool) {
	name = path.Join("/", text.Shorten(name, 4096))
	for directory := name; directory != "/"; directory = path.Dir(directory) {
		if volume, kept := w.volumes[directory]; kept {
			return volume, name[len(directory):], true
		}
	}
	return "", "", false
}

// mount notes a file beside the manifest that may hold settings.
func (w *workload) mount(file string) {
	file = path.Clean(file)
	if file != "." && !slices.Contains(w.mounts, file) {
		w.mounts = append(w.mounts, file)
	}
}

var ofData = text.LazyRegexp(`(?i)data|restate`)

// findData looks for what the data directory is kept on.
func (w *workload) findData(s *Server) {
	base, given := s.Get("base-dir").(string)
	if !given {
		base = "restate-data"
	}
	if !given && s.Has("base-dir") {
		return
	}
	volume, _, kept := w.volumeAt(base)
	w.Volume = volume
	beside := ""
	for _, other := range slices.Sorted(maps.Keys(w.volumes)) {
		if volume := w.volumes[other]; volume != "" && !strings.ContainsAny(volume, "/.") && ofData().MatchString(other+volume) {
			beside = other
		}
	}
	switch {
	case kept && w.Volume == "" && w.isSet:
		w.Lost = "an emptyDir"
	case w.Open && !given || kept:
	case beside != "":
		w.Lost = "the container, beside the volume at " + text.Untrusted(beside).String()
	case w.isSet:
		w.Lost = "the container"
	}
}

// findHost looks whether something has the host of the advertised address.
func (w *workload) findHost() {
	address, err := url.Parse(cmp.Or(last(w.variables, VariableOf("advertised-address")), "//"+last(w.variables, VariableOf("advertised-host"))))
	if err != nil || strings.ContainsAny(address.Hostname(), "<>{}") {
		return
	}
	host, domain, _ := strings.Cut(address.Hostname(), ".")
	if w.service != "" && domain != "" && (strings.Contains(host, "NAME)") || strings.HasPrefix(host, string(w.Name)+"-")) { // a pod of a StatefulSet
		domain, _, _ = strings.Cut(domain, ".")
		if domain != w.service && !strings.Contains(domain, "$") {
			w.Nowhere = w.Name + "-0." + text.Untrusted(domain)
		}
		return
	}
	_, notIP := netip.ParseAddr(host)
	if domain == "" && notIP != nil && host != "" && host != "localhost" && !strings.Contains(host, "$") && len(w.hosts) > 0 && !slices.Contains(w.hosts, host) {
		w.Nowhere = text.Untrusted(host)
	}
}

// releaseOf is the release that the tag of an image names. A tag such as 1.7 stands for the newest patch.
func releaseOf(image string) cluster.Release {
	image, _, _ = strings.Cut(path.Base(image), "@")
	_, tag, _ := strings.Cut(image, ":")
	tag, _, _ = strings.Cut(strings.TrimPrefix(tag, "v"), "-")
	found, err := cluster.ParseRelease(tag)
	if err == nil {
		return found
	}
	found, _ = cluster.ParseRelease(tag + ".0")
	for _, asked := range known().asked {
		if asked.Major == found.Major && asked.Minor == found.Minor {
			found = asked
		}
	}
	return found
}

// nodes is a number of replicas. It is 1 by default, and where no cluster can have so many.
func nodes(replicas string) int {
	if n, err := strconv.ParseUint(replicas, 10, 16); err == nil {
		return int(n)
	}
	return 1
}
