package page

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestContinueCommand(t *testing.T) {
	for _, test := range []struct {
		name, command string
		want          []string
	}{
		{"fits", "restatectl logs list --all", []string{"restatectl logs list --all"}},
		{"options", "restatectl logs reconfigure --log-id 0 --log-id 7",
			[]string{`restatectl logs reconfigure \`, "  --log-id 0 --log-id 7"}},
		{"prefix", "env -u ADDRESS restatectl snapshots create", []string{`env -u ADDRESS \`, "  restatectl snapshots create"}},
		{"quotes", "restatectl sql 'SELECT 1 --comment here'", []string{"restatectl sql 'SELECT 1 --comment here'"}},
		{"another program", "restate-lint whatif --without N1 capture", []string{"restate-lint whatif --without N1 capture"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, continueCommand(test.command, 32)); diff != "" {
				t.Errorf("continueCommand() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
