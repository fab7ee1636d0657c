// Package testtool finds the external programs that tests run. Testing this module requires only
// Go, so a test is skipped if its program is missing. CI sets the environment variable
// REQUIRE_TOOLS, which makes such a test fail instead, so that no test is skipped unnoticed.
package testtool
