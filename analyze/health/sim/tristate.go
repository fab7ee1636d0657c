package sim

import "restate-lint/analyze/health/durability"

// A Tristate is a truth value of three-valued logic. The values are ordered No < Unknown < Yes, so
// min is logical AND and max is logical OR.
type Tristate = durability.Tristate

// The values of a Tristate, in ascending order.
const (
	No      = durability.No
	Unknown = durability.Unknown
	Yes     = durability.Yes
)

func tristateOf(is bool) Tristate {
	if is {
		return Yes
	}
	return No
}
