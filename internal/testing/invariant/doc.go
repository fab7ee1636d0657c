// Package invariant checks what must hold for every result of the engine, whatever the capture.
// Tests call Check instead of diagnosis.Check.
package invariant
