package config_test

import (
	"flag"
	"os"
)

var updateFlag = flag.Bool("update", false, "write testdata anew")

// shouldUpdate reports whether to rewrite the expected outputs: -update is set and the test is not
// running in CI.
func shouldUpdate() bool { return *updateFlag && os.Getenv("CI") == "" }
