package message_test

import (
	"encoding/json"
	"strings"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestFormat_ExpandsNamedPlaceholders(t *testing.T) {
	args := message.Args{
		Nodes: []cluster.NodeID{1, 2}, OtherNodes: []cluster.NodeID{3, 4}, Groups: [][]cluster.NodeID{{1, 2}, {3}},
		Logs: []cluster.LogID{0, 1, 2, 7}, Partitions: []cluster.PartitionID{1, 3},
		Count: 2, Total: 5, Document: documents.BifrostConfig,
	}
	for template, want := range map[message.Template]string{
		"{nodes}":                  "N1 and N2",
		"{any}":                    "N1 or N2",
		"{ids}":                    "N1,N2",
		"{other nodes}":            "N3 and N4",
		"{link start}, {link end}": "N3, N4",
		"{network partition}":      "A network partition separates N3 from N1 and N2.",
		"{log names}":              "logs 0-2 and 7",
		"{logs}":                   " --log-id 0-2 --log-id 7",
		"{partition}, {Partition}": "partitions 1 and 3, Partitions 1 and 3",
		"{partition args}":         " 1 3",
		"{count} of {total}":       "2 of 5",
		"{document} in {table}":    "log metadata in logs",
		"{misspelled}":             "{misspelled}",
		"{node: 2}":                "{node: 2}",
	} {
		if got := args.Format(template).String(); got != want {
			t.Errorf("%s is %q, want %q", template, got, want)
		}
	}
}

func TestFormat_ListsAllComponents(t *testing.T) {
	got := message.Args{Groups: [][]cluster.NodeID{{1, 2}, {3}, {4}}}.Format("{network partition}").String()
	if want := "A network partition splits the cluster into 3 groups: [N1, N2], [N3], [N4]."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFormat_ChoosesSingularOrPlural(t *testing.T) {
	one, two := []cluster.NodeID{1}, []cluster.NodeID{1, 2}
	for _, test := range []struct {
		args message.Args
		want string
	}{
		{message.Args{}, "are"},
		{message.Args{Count: 1}, "is"},
		{message.Args{Count: 1, Nodes: two}, "are"},
		{message.Args{Count: 2, Nodes: one}, "is"},
		{message.Args{Nodes: two, Partitions: []cluster.PartitionID{4}}, "is"},
	} {
		if got := test.args.Format("{is|are}").String(); got != test.want {
			t.Errorf("%+v: got %q, want %q", test.args, got, test.want)
		}
	}
	if got := message.Template("{has|have} {its disk|their disks}").Inflect(2); got != "have their disks" {
		t.Errorf("Inflect returned %q, want %q", got, "have their disks")
	}
}

// Reconfiguring a log too many is harmless. Unfreezing a partition too many is not.
func TestFormat_WidensOnlyHarmlessRanges(t *testing.T) {
	var args message.Args
	for id := range cluster.PartitionID(message.MaxRanges + 1) {
		args.Partitions = append(args.Partitions, 2*id)
	}
	if got := args.Format("{partition args}").String(); strings.Contains(got, "-") || len(strings.Fields(got)) != message.MaxRanges || !args.HasTooManyRanges() {
		t.Errorf("the exact list is %q", got)
	}
	if got := message.RangeArgs[cluster.LogID](" --log-id ", nil); got != "" {
		t.Errorf("no ids result in %q, want %q", got, "")
	}
}

func TestNew_DoesNotInterpretValues(t *testing.T) {
	if got := message.New("Set {} to {}.", "{}", "{nodes}").String(); got != "Set {} to {nodes}." {
		t.Errorf("a value was treated as a placeholder: %s, want %q", got, "Set {} to {nodes}.")
	}
}

func TestExpand_FillsInText(t *testing.T) {
	args := message.Args{Nodes: []cluster.NodeID{1}, Text: "etcd"}
	if got := args.Expand("{nodes} uses {}.").String(); got != "N1 uses etcd." {
		t.Errorf("got %q, want %q", got, "N1 uses etcd.")
	}
	if got := args.Expand(""); got != nil {
		t.Errorf("the empty template results in %q", got)
	}
}

func TestMessage_EqualAndKeyCompareArguments(t *testing.T) {
	stop := func(ids ...cluster.NodeID) message.Message { return message.Nodes(ids...).Format("Stop {nodes}.") }
	for name, test := range map[string]struct {
		a, b  message.Message
		equal bool
	}{
		"same nodes":        {stop(1, 2), stop(1, 2), true},
		"abbreviated nodes": {stop(1, 2, 3, 4, 5, 6, 7, 8, 9), stop(1, 2, 3, 4, 5, 6, 7, 8, 10), false},
		"unused arguments":  {message.Nodes(1).Format("Wait."), message.New("Wait."), true},
		"other values":      {message.New("Wait {}.", 1), message.New("Wait {}.", 2), false},
		"other template":    {message.New("Wait."), message.Verbatim("Wait."), false},
	} {
		if test.a.Equal(test.b) != test.equal || (test.a.Key() == test.b.Key()) != test.equal {
			t.Errorf("%s: %s and %s: want equal: %t", name, test.a.Key(), test.b.Key(), test.equal)
		}
	}
}

func TestMessage_AppendDoesNotShareMemory(t *testing.T) {
	base := append(make(message.Message, 0, 4), message.New("One.")...)
	first, second := base.Append(message.New("Two."), nil), base.Append(message.New("Three."))
	if first.String() != "One. Two." || second.String() != "One. Three." {
		t.Errorf("got %q and %q", first, second)
	}
}

func TestMessage_SurvivesJSON(t *testing.T) {
	for _, original := range []message.Message{nil, message.New("Set {}.", "{nodes}"),
		message.Nodes(1).Format("{nodes} {is|are} down.")} {
		encoded, err := json.Marshal(original)
		if err != nil {
			t.Fatal(err)
		}
		var decoded message.Message
		if err := json.Unmarshal(encoded, &decoded); err != nil || decoded.String() != original.String() ||
			(decoded == nil) != (original == nil) {
			t.Errorf("%s is decoded as %q: %v", encoded, decoded, err)
		}
	}
}

func TestIsShellSafeAddress(t *testing.T) {
	for address, want := range map[string]bool{
		"http://n1.example:5122/": true, "https://10.0.0.1": true, "unix:/data/fabric.sock": true,
		"": false, "http://$HOST:5122/": false, "http://n1/; rm -rf x": false, "http://n1/\n": false,
		"http://user:secret@n1/": false, "--help": false,
	} {
		if message.IsShellSafeAddress(address) != want {
			t.Errorf("%q: want %t", address, want)
		}
	}
}

func TestFormat_NamesAtMostEightNodesOfAComponent(t *testing.T) {
	groups := [][]cluster.NodeID{{1, 2, 3, 4, 5, 6, 7, 8, 9}, {11, 12, 13, 14, 15, 16, 17, 18}, {20}}
	got := message.Args{Groups: groups}.Format("{network partition}").String()
	if want := ": [N1, N2, N3, N4, N5, N6, N7, N8, …], [N11, N12, N13, N14, N15, N16, N17, N18], [N20]."; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the suffix %q", got, want)
	}
}
