package health_test

import (
	"fmt"
	"log"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

func ExampleAssess() {
	captures, err := load.Find(testpath.Captures("exports/healthy-3node-1.7.12"))
	if err != nil {
		log.Fatal(err)
	}
	snapshot, err := load.Read(captures[0])
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println("as captured:", health.Assess(snapshot).Service)
	fmt.Println("without N3:", health.Assess(snapshot, 3).Service)
	fmt.Println("without N2 and N3:", health.Assess(snapshot, 2, 3).Service)
	// Output:
	// as captured: available
	// without N3: degraded
	// without N2 and N3: outage
}
