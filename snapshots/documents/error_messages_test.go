package documents

import "testing"

func TestHasErrorMessage(t *testing.T) {
	for name, test := range map[string]struct {
		output string
		want   bool
	}{
		"restatectl":          {"\x1b[0m\x1b[1m\x1b[31mError: \x1b[0mEncountered multiple errors:\n", true},
		"etcdctl":             {`{"level":"warn","msg":"retrying"}` + "\nError: context deadline exceeded\n", true},
		"shell":               {"/bin/sh: 1: restatectl: not found\n", true},
		"ssh":                 {"ssh: connect to host n1 port 22: Connection refused\r\n", true},
		"end of ssh":          {"Connection to n1 closed.\r\n", false},
		"end of kubectl run":  {`pod "failed-export" deleted` + "\n", false},
		"summary of a query":  {"3 rows. Query took 9ms\n", false},
		"JSON about an error": {"{\n\"error\": \"failed\",\n  \"a\": [\ntrue, \"cannot\"]}\n", false},
		"login shell":         {"-bash: restatectl: command not found\n", true},
		"log message":         {"2026-01-01T10:00:00Z ERROR restatectl: no connection\n", true},
		"name of a host":      {"Connection to error-budget-1 closed.\nConnection to no-error closed.\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := HasErrorMessage([]byte(test.output)); got != test.want {
				t.Errorf("HasErrorMessage(%q) = %t, want %t", test.output, got, test.want)
			}
		})
	}
}
