package sim

// A Tristate is a truth value of three-valued logic. The values are ordered No < Unknown < Yes, so
// min is logical AND and max is logical OR.
type Tristate int8

// The values of a Tristate, in ascending order.
const (
	No Tristate = iota
	Unknown
	Yes
)

func tristateOf(is bool) Tristate {
	if is {
		return Yes
	}
	return No
}

// String returns "no", "unknown" or "yes".
func (t Tristate) String() string { return [...]string{No: "no", Unknown: "unknown", Yes: "yes"}[t] }
