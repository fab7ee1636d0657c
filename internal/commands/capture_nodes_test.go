package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"
)

// captureRequests runs the capture script against a restatectl with the given branches of a shell
// case statement on its arguments. It returns the recorded requests whose command contains part.
func captureRequests(t *testing.T, branches, part string) (requests []gjson.Result) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	capture := captureThroughForwardedPort(t, "#!/bin/sh\ncase \"$*\" in\n"+branches+"\n*) echo '[]' ;;\nesac", "")
	for _, request := range gjson.Get(readFile(t, capture, "capture.json"), "asked").Array() {
		if strings.Contains(request.Get("command").Str, part) {
			requests = append(requests, request)
		}
	}
	return requests
}

const printOneNode = `echo '[{"plain_node_id":"N1","address":"http://n1:5122/"}]'`

func TestCaptureScript_ProbesOnlyPlainAddresses(t *testing.T) {
	t.Parallel()
	var rows []string
	for id, address := range map[string]string{
		"N1": "host:5122", "N2": "[::1]:5122", "N4000000000": "http://host:5122/",
		"N5": "unix:/run/fabric.sock", "N6": "-host:5122", "N7": "host:5122,other:5122", "N8": "$(id):5122",
		"N9": "file:///etc/passwd", "N10": "host:5122 --yes", "N12345678901": "host:5122",
	} {
		rows = append(rows, fmt.Sprintf(`{"plain_node_id":%q,"address":%q}`, id, address))
	}
	var got []string
	for _, probe := range captureRequests(t, `*"address FROM nodes") echo '[`+strings.Join(rows, ",")+`]' ;;`, "reached_by") {
		got = append(got, probe.Get("through").Str)
	}
	if diff := cmp.Diff([]string{"N1", "N2", "N4000000000"}, got); diff != "" {
		t.Errorf("probed nodes mismatch (-want +got):\n%s", diff)
	}
}

func TestCaptureScript_StartsOverOnce(t *testing.T) {
	t.Parallel()
	for failures, want := range []int{1, 1, 0} {
		t.Run(fmt.Sprint(failures, " searches fail"), func(t *testing.T) {
			search := fmt.Sprintf(`*"address FROM nodes") echo >>searches; [ "$(grep -c '' searches)" -gt %d ] && %s ;;`,
				failures, printOneNode)
			if got := len(captureRequests(t, search, "reached_by")); got != want {
				t.Errorf("the capture has %d link probes, want %d", got, want)
			}
		})
	}
}

func TestCaptureScript_RepeatsTailsOnlyForBacklog(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		row  string
		want int
	}{
		"quiet":   {`{"local_tail":5}`, 1},
		"backlog": {`{"local_tail":5,"syncing_node":"N1:1"}`, 2},
	} {
		t.Run(name, func(t *testing.T) {
			branches := `*"address FROM nodes") ` + printOneNode + ` ;; *syncing_node) echo '[` + test.row + `]' ;;`
			if got := len(captureRequests(t, branches, "syncing_node")); got != test.want {
				t.Errorf("the capture has %d queries for the tails, want %d", got, test.want)
			}
		})
	}
}
