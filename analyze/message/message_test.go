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
		t.Errorf("Format() = %q, want %q", got, want)
	}
}

func TestFormat_ChoosesSingularOrPlural(t *testing.T) {
	one, two := []cluster.NodeID{1}, []cluster.NodeID{1, 2}
	for _, test := range []struct {
		name string
		args message.Args
		want string
	}{
		{"no arguments", message.Args{}, "are"},
		{"count of one", message.Args{Count: 1}, "is"},
		{"two nodes outrank the count", message.Args{Count: 1, Nodes: two}, "are"},
		{"one node outranks the count", message.Args{Count: 2, Nodes: one}, "is"},
		{"one partition outranks the nodes", message.Args{Nodes: two, Partitions: []cluster.PartitionID{4}}, "is"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.args.Format("{is|are}").String(); got != test.want {
				t.Errorf("Format({is|are}) = %q, want %q", got, test.want)
			}
		})
	}
}

func TestInflect_AppliesToEveryChoice(t *testing.T) {
	if got := message.Template("{has|have} {its disk|their disks}").Inflect(2); got != "have their disks" {
		t.Errorf("Inflect(2) = %q, want %q", got, "have their disks")
	}
}

// Reconfiguring a log too many is harmless. Unfreezing a partition too many is not.
func TestFormat_WidensOnlyHarmlessRanges(t *testing.T) {
	var args message.Args
	for id := range cluster.PartitionID(message.MaxRanges + 1) {
		args.Partitions = append(args.Partitions, 2*id)
	}
	got := args.Format("{partition args}").String()
	if strings.Contains(got, "-") {
		t.Errorf("Format({partition args}) = %q, want no range", got)
	}
	if len(strings.Fields(got)) != message.MaxRanges {
		t.Errorf("Format({partition args}) = %q, want %d ids", got, message.MaxRanges)
	}
	if !args.HasTooManyRanges() {
		t.Error("HasTooManyRanges() = false, want true")
	}
}

func TestRangeArgs_IsEmptyWithoutIDs(t *testing.T) {
	if got := message.RangeArgs[cluster.LogID](" --log-id ", nil); got != "" {
		t.Errorf("RangeArgs(nil) = %q, want an empty string", got)
	}
}

func TestNew_DoesNotInterpretValues(t *testing.T) {
	if got := message.New("Set {} to {}.", "{}", "{nodes}").String(); got != "Set {} to {nodes}." {
		t.Errorf("a value was treated as a placeholder: %s, want %q", got, "Set {} to {nodes}.")
	}
}

func TestExpand_FillsInText(t *testing.T) {
	args := message.Args{Nodes: []cluster.NodeID{1}, Text: "etcd"}
	if got, want := args.Expand("{nodes} uses {}.").String(), "N1 uses etcd."; got != want {
		t.Errorf("Expand() = %q, want %q", got, want)
	}
	if got := args.Expand(""); got != nil {
		t.Errorf(`Expand("") = %q, want nil`, got)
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
		t.Run(name, func(t *testing.T) {
			if got := test.a.Equal(test.b); got != test.equal {
				t.Errorf("Equal() = %t, want %t", got, test.equal)
			}
			if a, b := test.a.Key(), test.b.Key(); (a == b) != test.equal {
				t.Errorf("the keys are %q and %q, want them equal: %t", a, b, test.equal)
			}
		})
	}
}

func TestMessage_AppendDoesNotShareMemory(t *testing.T) {
	base := append(make(message.Message, 0, 4), message.New("One.")...)
	first, second := base.Append(message.New("Two."), nil), base.Append(message.New("Three."))
	if want := "One. Two."; first.String() != want {
		t.Errorf("the first Append() = %q, want %q", first, want)
	}
	if want := "One. Three."; second.String() != want {
		t.Errorf("the second Append() = %q, want %q", second, want)
	}
}

func TestMessage_SurvivesJSON(t *testing.T) {
	for name, original := range map[string]message.Message{
		"nil":                      nil,
		"value like a placeholder": message.New("Set {}.", "{nodes}"),
		"named placeholders":       message.Nodes(1).Format("{nodes} {is|are} down."),
	} {
		t.Run(name, func(t *testing.T) {
			encoded, err := json.Marshal(original)
			if err != nil {
				t.Fatal(err)
			}
			var decoded message.Message
			if err := json.Unmarshal(encoded, &decoded); err != nil {
				t.Fatalf("Unmarshal(%s) failed: %v", encoded, err)
			}
			if decoded.String() != original.String() {
				t.Errorf("Unmarshal(%s) = %q, want %q", encoded, decoded, original)
			}
			if got, want := decoded == nil, original == nil; got != want {
				t.Errorf("Unmarshal(%s) yields nil: %t, want %t", encoded, got, want)
			}
		})
	}
}

func TestIsShellSafeAddress(t *testing.T) {
	for address, want := range map[string]bool{
		"http://n1.example:5122/": true, "https://10.0.0.1": true, "unix:/data/fabric.sock": true,
		"": false, "http://$HOST:5122/": false, "http://n1/; rm -rf x": false, "http://n1/\n": false,
		"http://user:secret@n1/": false, "--help": false,
	} {
		t.Run(address, func(t *testing.T) {
			if got := message.IsShellSafeAddress(address); got != want {
				t.Errorf("IsShellSafeAddress(%q) = %t, want %t", address, got, want)
			}
		})
	}
}

func TestFormat_NamesAtMostEightNodesOfAComponent(t *testing.T) {
	groups := [][]cluster.NodeID{{1, 2, 3, 4, 5, 6, 7, 8, 9}, {11, 12, 13, 14, 15, 16, 17, 18}, {20}}
	got := message.Args{Groups: groups}.Format("{network partition}").String()
	const want = ": [N1, N2, N3, N4, N5, N6, N7, N8, …], [N11, N12, N13, N14, N15, N16, N17, N18], [N20]."
	if !strings.HasSuffix(got, want) {
		t.Errorf("Format() = %q, want the suffix %q", got, want)
	}
}
