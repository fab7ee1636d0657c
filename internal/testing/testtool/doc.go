// Package testtool finds the outside programs that tests run. Only Go is needed to test this module,
// so a test is skipped where its program is missing. CI sets REQUIRE_TOOLS, which turns that into a
// failure, so that no test is skipped unnoticed.
package testtool
