package evidence

import (
	"net/netip"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A Binding says where a server listens for its peers, according to its settings.
type Binding struct {
	// IP is the address in bind-address or bind-ip. It is the zero value if neither is set, and may
	// be omitted unless GuessesAddress is true.
	IP netip.Addr
	// Pos is the position of that setting.
	Pos text.Position
	// GuessesAddress is true if neither advertised-address nor advertised-host is set. The server
	// then advertises the address of its default route whatever IP is, unless IP is a loopback
	// address (Restate 1.6.2 to 1.8.1).
	GuessesAddress bool

	isShared bool // the settings come from a file that names no node
}

var (
	bindSettings       = []string{"bind-address", "bind-ip"} // the first overrides the second
	advertisedSettings = []string{"advertised-address", "advertised-host"}
)

// parseBindIP returns the IP address in a value of one of bindSettings, or the zero value.
func parseBindIP(value string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(value); err == nil {
		return withPort.Addr()
	}
	ip, _ := netip.ParseAddr(value)
	return ip
}

// BindingOf returns the binding of node, from the settings that it reports or else from its
// configuration. isKnown is false if the capture shows neither.
func (c *Capture) BindingOf(node *snapshots.Node) (binding Binding, isKnown bool) {
	reported := func(names ...string) *Setting {
		for _, name := range names {
			for _, setting := range c.Live.SettingsOf(name) {
				if setting.Node == node.ID && !setting.IsDisabled() {
					return setting
				}
			}
		}
		return nil
	}
	binding.GuessesAddress = reported(advertisedSettings...) == nil
	if setting := reported(bindSettings...); setting != nil {
		binding.IP, binding.Pos = parseBindIP(setting.Value), setting.Pos()
		return binding, true
	}
	if reported("cluster-name") != nil { // the node responded, and has the default
		return binding, true
	}
	for _, name := range []text.Untrusted{node.Name, ""} {
		for _, config := range c.Configs {
			if config.NodeName == name && !config.Mounted {
				return c.BindingIn(config)
			}
		}
	}
	return Binding{}, false
}

// BindingIn returns the binding that config specifies. isKnown is false if the server may guess its
// address, and an environment variable or a secret may hold a part of the binding.
func (c *Capture) BindingIn(config *serverconfig.Server) (binding Binding, isKnown bool) {
	isSet := func(name string) bool { return config.Has(name) || slices.Contains(c.EnvOverrides, name) }
	if slices.ContainsFunc(advertisedSettings, isSet) {
		return Binding{}, true
	}
	if slices.ContainsFunc(slices.Concat(advertisedSettings, bindSettings), config.Hides) {
		return Binding{}, false
	}
	binding = Binding{GuessesAddress: true, isShared: config.NodeName == ""}
	i := slices.IndexFunc(bindSettings, isSet)
	if i < 0 {
		return binding, true
	}
	name := bindSettings[i]
	if slices.Contains(c.EnvOverrides, name) && config.IsSetInFile(name) {
		return Binding{}, false
	}
	binding.IP, binding.Pos = parseBindIP(config.FormatValue(name)), config.Pos(name)
	return binding, binding.IP.IsValid()
}

// HasWrongGuess reports whether node has guessed an advertised address at which it does not listen:
// an IPv6 address although it is bound to IPv4, or the address of another interface. An address that
// the operator has set is never a wrong guess, because a proxy may listen there.
func (c *Capture) HasWrongGuess(node *snapshots.Node) bool {
	if c.Live == nil && len(c.Configs) == 0 {
		return false
	}
	seen := c.Observations.ForTarget(node.ID)
	advertised, _ := cluster.ParseEndpoint(node.Address)
	if c.RespondedAtOwnAddress(node.ID) || !advertised.IP.IsValid() || advertised.IsHostLocal() {
		return false
	}
	binding, _ := c.BindingOf(node)
	switch {
	case !binding.GuessesAddress, !binding.IP.IsValid(), binding.IP.IsLoopback():
		return false
	case binding.IP.Is4() && advertised.IP.Is6():
		return true
	case binding.IP.IsUnspecified(), binding.isShared, binding.IP == advertised.IP:
		return false
	}
	return slices.ContainsFunc(seen, func(o Observation) bool { return o.Reason.IsConnectFailure() })
}

// RespondedAtOwnAddress reports whether restatectl got a response at the advertised address of the
// node id.
func (c *Capture) RespondedAtOwnAddress(id cluster.NodeID) bool {
	isResponse := func(o Observation) bool { return o.FromClient && o.State.IsRunning() }
	return slices.Contains(c.Record.RelayingNodes(), id) ||
		slices.ContainsFunc(c.Observations.ForTarget(id), isResponse)
}

// UsesSocket reports whether the capture was given a Unix socket, and so ran on a node. rec may be
// nil.
func (rec *CaptureRecord) UsesSocket() bool {
	return rec.hasAddress(func(address cluster.Endpoint) bool { return address.Scheme == "unix" })
}

// UsesLoopback reports whether the capture was given an address of its own machine. It then ran on
// a node, or through a forwarded port. rec may be nil.
func (rec *CaptureRecord) UsesLoopback() bool { return rec.hasAddress(cluster.Endpoint.IsHostLocal) }

func (rec *CaptureRecord) hasAddress(match func(cluster.Endpoint) bool) bool {
	return rec != nil && slices.ContainsFunc(rec.Addresses, func(given text.Untrusted) bool {
		address, isValid := cluster.ParseEndpoint(given)
		return isValid && match(address)
	})
}
