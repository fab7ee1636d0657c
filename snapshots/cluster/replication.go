package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
)

// Scope is a level of failure domains: node, zone or region. The constants are ordered from
// smallest to largest.
type Scope uint8

const (
	// NodeScope treats each node as a failure domain.
	NodeScope Scope = iota
	// ZoneScope treats each zone of a region as a failure domain.
	ZoneScope
	// RegionScope treats each region as a failure domain.
	RegionScope
)

// scopes lists every scope from small to big.
var scopes = [...]Scope{NodeScope, ZoneScope, RegionScope}

// String returns the scope as it is spelled in a replication property.
func (scope Scope) String() string {
	return [...]string{"node", "zone", "region"}[scope]
}

// Replication is a replication property, such as {node: 3, zone: 2}. For each scope, it holds a
// factor: the number of different nodes, zones or regions that must store a copy of each record. A
// factor of 0 leaves its scope unspecified. The zero value is invalid.
type Replication struct {
	Node, Zone, Region uint8
}

// ParseReplication parses a replication property in the text form that Restate accepts. That is
// either a single factor for nodes, such as "3", or a list of factors by scope, such as
// "{node: 3, zone: 2}". Factors are in the range 1-255.
//
// In a list, the scopes may appear in any order and in any letter case, and white space may
// separate the tokens. If a scope appears twice, its last factor counts. After each entry, the
// factors read so far must be consistent: the factor of a larger scope must not exceed that of a
// smaller scope.
//
// Source: crates/types/src/replication/replication_property.rs of Restate 1.6.0-dev.
func ParseReplication(input string) (Replication, error) {
	replication, err := parseReplication(input)
	if err != nil {
		return Replication{}, fmt.Errorf("invalid replication %q: %w", input, err)
	}
	return replication, nil
}

func parseReplication(input string) (Replication, error) {
	list, opened := strings.CutPrefix(input, "{")
	list, closed := strings.CutSuffix(list, "}")
	if !opened || !closed {
		if factor, ok := parseFactor(input); ok {
			return Replication{Node: factor}, nil
		}
		return Replication{}, errors.New("want a factor of 1 to 255 or {scope: factor, …}")
	}
	var replication Replication
	for entry := range strings.SplitSeq(list, ",") {
		name, digits, _ := strings.Cut(entry, ":")
		name, digits = strings.TrimSpace(name), strings.TrimSpace(digits)
		given := replication.FactorByName(name)
		if given == nil {
			return Replication{}, fmt.Errorf("scope %q is not node, zone or region", name)
		}
		factor, ok := parseFactor(digits)
		if !ok {
			return Replication{}, fmt.Errorf("factor %q is not a number from 1 to 255", digits)
		}
		*given = factor
		if err := replication.Validate(); err != nil {
			return Replication{}, err
		}
	}
	return replication, nil
}

func parseFactor(digits string) (uint8, bool) {
	factor, ok := parseDecimal(digits, math.MaxUint8)
	return uint8(factor), ok && factor > 0
}

// FactorByName returns a pointer to the factor of the named scope, ignoring case, or nil for an
// unknown name.
func (replication *Replication) FactorByName(name string) *uint8 {
	switch strings.ToLower(name) {
	case "node":
		return &replication.Node
	case "zone":
		return &replication.Zone
	case "region":
		return &replication.Region
	}
	return nil
}

// Factor returns the number of domains at the given scope that must hold a copy, and whether the
// property constrains that scope at all. If the property has no node factor, the factor of the
// smallest given scope also applies to nodes. For example, {zone: 2} implies a node factor of 2.
func (replication Replication) Factor(scope Scope) (int, bool) {
	node := cmp.Or(replication.Node, replication.Zone, replication.Region)
	factor := [...]uint8{node, replication.Zone, replication.Region}[scope]
	return int(factor), factor > 0
}

// Copies returns the number of copies of each record, 1 to 255; 0 if no scope is given.
func (replication Replication) Copies() int {
	copies, _ := replication.Factor(NodeScope)
	return copies
}

// Validate returns an error if Restate would reject the property in text form: it is empty, or the
// factor of a larger scope exceeds that of a smaller one. Restate does not validate the object form
// in a loglet's parameters, so a capture can contain either defect. Restate 1.2 to 1.7 panics when
// it uses an empty property.
func (replication Replication) Validate() error {
	copies, given := replication.Factor(NodeScope)
	if !given {
		return errors.New("no scope is given")
	}
	smaller, limit := NodeScope, copies
	for _, scope := range scopes[1:] {
		factor, given := replication.Factor(scope)
		if !given {
			continue
		}
		if factor > limit {
			return fmt.Errorf("the %s factor %d exceeds the %s factor %d", scope, factor, smaller, limit)
		}
		smaller, limit = scope, factor
	}
	return nil
}

// String returns the property as Restate prints it, with only the scopes that are given: "{node: 3,
// zone: 2}".
func (replication Replication) String() string {
	var given []string
	for scope, factor := range [...]uint8{replication.Node, replication.Zone, replication.Region} {
		if factor > 0 {
			given = append(given, fmt.Sprintf("%v: %d", Scope(scope), factor))
		}
	}
	return "{" + strings.Join(given, ", ") + "}"
}

// Location is the region and the zone in which a node runs, written as "region.zone". The zone, or
// both labels, may be empty. Two zones of the same name in different regions are different zones.
// The zero value stands for a node without a location.
type Location struct {
	Region, Zone string
}

// ParseLocation parses "region.zone", "region", "region." or the empty string, as Restate does
// since 1.2. It ignores leading and trailing white space. A label must contain neither a space nor
// a colon.
//
// Source: crates/types/src/locality/node_location.rs of Restate 1.6.0-dev.
func ParseLocation(input string) (Location, error) {
	region, zone, _ := strings.Cut(strings.TrimSpace(input), ".")
	switch {
	case strings.Contains(zone, "."):
		return Location{}, fmt.Errorf("invalid location %q: more than the two labels region.zone", input)
	case strings.ContainsAny(region, " :") || strings.ContainsAny(zone, " :"):
		return Location{}, fmt.Errorf("invalid location %q: a label contains a space or a colon", input)
	case region == "" && zone != "":
		return Location{}, fmt.Errorf("invalid location %q: a zone without a region", input)
	}
	return Location{Region: region, Zone: zone}, nil
}

// String returns the location as "region.zone" or "region", or "" for the zero value. ParseLocation
// accepts the result.
func (location Location) String() string {
	if location.Zone == "" {
		return location.Region
	}
	return location.Region + "." + location.Zone
}

// MarshalText implements encoding.TextMarshaler with the format of String.
func (location Location) MarshalText() ([]byte, error) { return []byte(location.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler with ParseLocation.
func (location *Location) UnmarshalText(text []byte) (err error) {
	*location, err = ParseLocation(string(text))
	return err
}

// Domain returns the failure domain that contains this location at the given scope. For
// RegionScope, that is a Location with only the region. For ZoneScope, it is the location itself.
// The second result is false if the location lacks the label for that scope, and always for
// NodeScope, where each node is a domain of its own.
func (location Location) Domain(scope Scope) (Location, bool) {
	switch {
	case scope == RegionScope && location.Region != "":
		return Location{Region: location.Region}, true
	case scope == ZoneScope && location.Region != "" && location.Zone != "":
		return location, true
	}
	return Location{}, false
}

// Compare orders locations by region name, then by zone name.
func (location Location) Compare(other Location) int {
	return cmp.Or(cmp.Compare(location.Region, other.Region), cmp.Compare(location.Zone, other.Zone))
}

// MarshalText implements encoding.TextMarshaler with the spelling of String.
func (replication Replication) MarshalText() ([]byte, error) {
	return []byte(replication.String()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler. It returns the errors of ParseReplication.
func (replication *Replication) UnmarshalText(text []byte) (err error) {
	*replication, err = ParseReplication(string(text))
	return err
}
