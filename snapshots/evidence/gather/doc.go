// Package gather loads captures with all their evidence. It connects package load, which finds the
// files, with the readers in and below package evidence.
//
// Open reads a single capture. Find locates many without parsing them, and Read parses one. ReadAll
// also reads server logs that belong to no capture. No function modifies its input.
package gather
