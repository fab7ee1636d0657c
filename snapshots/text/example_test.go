package text_test

import (
	"fmt"

	"restate-lint/snapshots/text"
)

func ExampleUntrusted() {
	fmt.Println(text.Untrusted("restate-0"))
	fmt.Printf("%v\n", text.Untrusted("$(reboot)\n"))
	// Output:
	// restate-0
	// "\x24(reboot)\n"
}
