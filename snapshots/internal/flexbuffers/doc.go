// Package flexbuffers decodes FlexBuffers, the schemaless binary format in which Restate stores
// most metadata values.
//
// It reads the caller's buffer in place and checks all bounds. A child must precede its container,
// as it does in the output of every encoder, so values cannot be cyclic. Values can share children,
// however, so a caller that traverses a whole value must limit its work.
package flexbuffers
