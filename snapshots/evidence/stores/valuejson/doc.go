// Package valuejson renders the binary values of a metadata store as JSON, so that they can be
// parsed like exported documents. The output matches `restatectl metadata get` byte for byte:
// "version" first, other keys in bytewise order, two-space indentation, and numbers and strings
// formatted as by Rust's serde_json.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package valuejson
