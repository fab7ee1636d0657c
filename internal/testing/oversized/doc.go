// Package oversized writes input that lies just past each limit of restate-lint, and decompression
// bombs. A test runs the small ones, and a benchmark measures the refusal of all.
package oversized
