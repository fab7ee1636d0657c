// Package invariant checks the properties that every result of diagnosis.Check must have, whatever
// the capture. Tests call this package's Check, which runs diagnosis.Check and verifies the result.
//
// Many of the properties concern the plan, the list of repair steps. A plan may fork into two
// branches, one for the case that an old disk still exists and one for the case that it is lost. No
// step may risk a short seal, which ends a segment before its last acknowledged record, and so
// loses writes.
package invariant
