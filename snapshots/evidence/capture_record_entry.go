package evidence

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A recordEntry is one element of "asked" in capture.json: a command and its result.
type recordEntry struct {
	// The fields of the JSON object. One that is absent has the zero value.
	command, file, through, at, seconds, exit, empty, error, repeatedAfter gjson.Result

	probeMatch []string // the submatches of nodeProbePattern in the command, or nil
	keyMatch   []string // the submatches of metadataGetPattern in the command, or nil
	isSample   bool     // the command matches sampleQueryPattern
}

// parse fills e from object in one pass. Of two fields with the same name, the first counts.
func (e *recordEntry) parse(object gjson.Result) {
	for name, value := range object.ForEach {
		if field := e.field(name.Str); field != nil && !field.Exists() {
			*field = value
		}
	}
	command := e.command.String()
	e.probeMatch = nodeProbePattern().FindStringSubmatch(command)
	e.isSample = sampleQueryPattern().MatchString(command)
	if strings.Contains(command, "metadata get") { // the pattern is slow on long SQL queries
		e.keyMatch = metadataGetPattern().FindStringSubmatch(command)
	}
}

func (e *recordEntry) failed() bool { return e.exit.Int() != 0 }

// probe returns the node to which the command was sent, and LivenessProbe or LinkProbe.
// e.probeMatch must not be nil.
func (e *recordEntry) probe() (cluster.NodeID, documents.Kind) {
	node, _ := cluster.ParseNodeID(e.probeMatch[1])
	if column := e.probeMatch[2]; column == seenByColumn {
		return node, LivenessProbe
	}
	return node, LinkProbe
}

// latency returns how long the command ran, in whole seconds and at most an hour, or 0 if unknown.
func (e *recordEntry) latency() time.Duration {
	return time.Duration(min(e.seconds.Uint(), 3600)) * time.Second
}

// selectsAllReplicas reports whether the query for a progress sample asked for all replicas. A
// query that the server's release cannot answer does not count, because no retry would succeed.
func (e *recordEntry) selectsAllReplicas() bool {
	return strings.HasSuffix(e.command.Str, allReplicasQueryEnd) && !strings.Contains(e.error.Str, unknownColumnError)
}

// listsRepository reports whether the command lists the files of a snapshot repository.
func (e *recordEntry) listsRepository() bool {
	return strings.HasPrefix(e.command.Str, "aws s3 ls ") || strings.HasPrefix(e.command.Str, "find ")
}

// asksForAllFiles reports whether the command is one with which the capture script lists every file
// of a snapshot repository.
func (e *recordEntry) asksForAllFiles() bool {
	return strings.HasPrefix(e.command.Str, "aws s3 ls --recursive ") ||
		strings.HasSuffix(e.command.Str, "/ -type f -exec ls -ln {} +")
}

// isEmptyListing reports whether the command listed the snapshot repository and found no files.
func (e *recordEntry) isEmptyListing() bool {
	command := e.command.String()
	if strings.HasPrefix(command, "aws s3 ls ") {
		// aws exits with 1 and no message if there are no files. Real errors have a message or
		// another exit code.
		return e.exit.Int() == 1 && e.error.String() == ""
	}
	return strings.HasPrefix(command, "find ") && !e.failed() && e.empty.Bool()
}

// field returns where the JSON field name is kept, or nil for an unknown field.
func (e *recordEntry) field(name string) *gjson.Result {
	switch name {
	case "command":
		return &e.command
	case "file":
		return &e.file
	case "through":
		return &e.through
	case "at":
		return &e.at
	case "seconds":
		return &e.seconds
	case "exit":
		return &e.exit
	case "empty":
		return &e.empty
	case "error":
		return &e.error
	case "repeated_after":
		return &e.repeatedAfter
	}
	return nil
}
