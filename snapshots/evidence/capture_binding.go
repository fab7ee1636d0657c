package evidence

import (
	"net/netip"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A Binding describes the IP address at which a server listens for its peers, according to its
// settings, and whether the server has to guess the address that it advertises to them.
type Binding struct {
	// IP is the value of the setting bind-address or bind-ip, or the zero value if neither is set. If
	// GuessesAddress is false, IP may be zero even though one of them is set.
	IP netip.Addr
	// Pos is the position of the setting that IP comes from.
	Pos text.Position
	// GuessesAddress is true if neither advertised-address nor advertised-host is set. The server then
	// advertises the address of its default route, even if it listens on another IP, unless IP is a
	// loopback address (Restate 1.6.2 to 1.8.1).
	GuessesAddress bool

	isShared bool // the settings come from a file without a node name
}

var (
	bindSettings       = []string{"bind-address", "bind-ip"} // the first overrides the second
	advertisedSettings = []string{"advertised-address", "advertised-host"}
)

// parseBindIP returns the IP address in a value of bind-address or bind-ip, which may include a
// port. It returns the zero value if the value is not an IP address.
func parseBindIP(value string) netip.Addr {
	if withPort, err := netip.ParseAddrPort(value); err == nil {
		return withPort.Addr()
	}
	ip, _ := netip.ParseAddr(value)
	return ip
}

// BindingOf returns the Binding of the given node. It uses the settings that the running node
// reported, or else its captured configuration. isKnown is false if neither determines the binding.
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
	if reported("cluster-name") != nil { // the node responded, so it uses the default binding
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

// BindingIn returns the Binding that a server configuration specifies. If the configuration sets an
// advertised address or host, the result is the zero Binding. Otherwise, isKnown is false if a
// relevant value is not a valid IP address, or may come from an environment variable or a secret
// that was not captured.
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

// HasWrongGuess reports whether the node has guessed its advertised address, and does not listen at
// that address. Either the address is IPv6 while the node is bound to IPv4, or it belongs to
// another interface and a connection to the node has failed. An address that the operator has set
// is never a wrong guess, because a proxy may listen there.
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
// given node.
func (c *Capture) RespondedAtOwnAddress(id cluster.NodeID) bool {
	isResponse := func(o Observation) bool { return o.FromClient && o.State.IsRunning() }
	return slices.Contains(c.Record.RelayingNodes(), id) ||
		slices.ContainsFunc(c.Observations.ForTarget(id), isResponse)
}

// UsesSocket reports whether restatectl was given the address of a Unix socket, which means that
// the capture ran on a node. The receiver may be nil.
func (rec *CaptureRecord) UsesSocket() bool {
	return rec.hasAddress(func(address cluster.Endpoint) bool { return address.Scheme == "unix" })
}

// UsesLoopback reports whether restatectl was given an address that is local to the capturing
// machine. The capture then ran on a node, or through a forwarded port. The receiver may be nil.
func (rec *CaptureRecord) UsesLoopback() bool { return rec.hasAddress(cluster.Endpoint.IsHostLocal) }

func (rec *CaptureRecord) hasAddress(match func(cluster.Endpoint) bool) bool {
	return rec != nil && slices.ContainsFunc(rec.Addresses, func(given text.Untrusted) bool {
		address, isValid := cluster.ParseEndpoint(given)
		return isValid && match(address)
	})
}
