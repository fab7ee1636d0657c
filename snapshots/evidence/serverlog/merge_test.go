package serverlog

import (
	"fmt"
	"strings"
	"testing"
)

// An invocation that crashes its partition does so again after each restart. Its id appears in the
// error or in the preceding panic.
func TestUnresolvedErrors_NamesCrashingInvocation(t *testing.T) {
	const poison, start = "inv_1gdJBtdVEcM942bjcDmb1c1khoaJe11Hbz", "Partition 1 started"
	panicked := "A panic occurred panic.payload=\"Invocation " + poison + " should be scheduled\""
	const exited = "Partition processor exited unexpectedly, will retry after 2s partition_id=1 err="
	for _, example := range []struct {
		messages string
		want     string
	}{
		{panicked + "|" + exited + "crashed|" + start + " partition_id=1|" + panicked + "|" + exited + "crashed|" +
			start + " partition_id=1", poison},
		{exited + "cannot apply " + poison + ": no journal|" + start + " partition_id=1|" + exited + "cannot apply " +
			poison + ": no journal", poison},
		// the crash did not recur
		{panicked + "|" + exited + "crashed|" + start + " partition_id=1", "none"},
		// no invocation is named
		{exited + "crashed|" + start + " partition_id=1|" + exited + "crashed", "none"},
		// the panic is unrelated, some seconds earlier
		{panicked + "|||" + exited + "crashed", "none"},
		// the partition has been running for minutes since
		{strings.Repeat(exited+"cannot apply "+poison+"|"+start+" partition_id=1|", 3) + strings.Repeat("|", 400), "none"},
	} {
		log := []byte("2026-12-22T07:00:00.000000Z  INFO restate_node: My Node ID is N1:2\n")
		for i, message := range strings.Split(example.messages, "|") {
			if message == "" {
				message = "something else"
			}
			log = fmt.Appendf(log, "2026-12-22T07:%02d:%02d.000000Z ERROR restate_worker: %s\n", (i+1)/60, (i+1)%60, message)
		}
		got := "none"
		for _, trouble := range UnresolvedErrors(readMerged(t, log)) {
			got = trouble.Subject
		}
		if got != example.want {
			t.Errorf("%.200s: got %q, want %q", example.messages, got, example.want)
		}
	}
}
