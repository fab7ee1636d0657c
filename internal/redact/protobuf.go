package redact

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// redactProtobuf reduces the base64-encoded protobuf message in the field called field to its
// allowlisted integers.
func redactProtobuf(field, encoded string) string {
	message, _ := base64.StdEncoding.DecodeString(encoded) // use the prefix that can be decoded
	return base64.StdEncoding.EncodeToString(appendAllowedVarints(nil, message, loadAllowlist().protoPaths[field], ""))
}

// appendAllowedVarints appends to out the varint fields of message whose field-number path, such as
// "4.2.1", is in paths, along with the messages that enclose them. prefix is the path of message,
// ending in a dot, or "" at the top level.
func appendAllowedVarints(out, message []byte, paths []string, prefix string) []byte {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			break
		}
		field := message[:size]
		fieldPath := fmt.Sprint(prefix, number)
		message = message[size:]
		_, _, tagSize := protowire.ConsumeTag(field)
		isBelowField := func(path string) bool { return strings.HasPrefix(path, fieldPath+".") }
		if kind == protowire.VarintType && slices.Contains(paths, fieldPath) {
			out = append(out, field...)
		} else if kind == protowire.BytesType && slices.ContainsFunc(paths, isBelowField) {
			inner, _ := protowire.ConsumeBytes(field[tagSize:])
			out = protowire.AppendTag(out, number, kind)
			out = protowire.AppendBytes(out, appendAllowedVarints(nil, inner, paths, fieldPath+"."))
		}
	}
	return out
}
