package sim

// An Tristate is no, unknown or yes. The smaller of two answers holds for "and", the greater one for "or".
type Tristate int8

// The answers.
const (
	No Tristate = iota
	Unknown
	Yes
)

func answer(is bool) Tristate {
	if is {
		return Yes
	}
	return No
}
