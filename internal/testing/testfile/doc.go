// Package testfile reads and builds the content of files for tests. It imports nothing of this
// module, so every test can use it without compiling a package again.
package testfile
