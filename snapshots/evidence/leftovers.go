package evidence

import (
	"path"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// The paths of two files of the capture script, relative to the capture record.
const (
	ingressReadsPath = "restatectl/ingress-reads.json"
	nodesListPath    = "restatectl/nodes.txt"
)

const reasonLeftover = "capture.json does not list it as answered, so it may be from an earlier capture. " +
	"If you added it, give it another name"

// scriptOutputPattern matches the paths at which the capture script saves what the cluster returns.
var scriptOutputPattern = text.LazyRegexp(`^(` +
	`metadata/(nodes_config|bifrost_config|partition_table|schema_registry|pp_epoch_\d+)\.json|` +
	`restatectl/(status|metadata-servers|nodes)\.txt|` +
	`restatectl/(seen-by-N\d+|sample-[12](-by-N\d+)?-(leaders|tails)|ingress-reads)\.json|` +
	`restatectl/sql-(nodes|logs|partitions|partition_state|partition_replica_set|loglet_workers|config)\.json)$`)

// redactedCommandPattern matches a command that has lost its subcommand to `restate-lint redact`,
// and so no longer identifies its file. That command copies no leftovers.
var redactedCommandPattern = text.LazyRegexp(`^restatectl( --connect-timeout)?($| SELECT )`)

// An outputList has the files that one run of the capture script tried to write, by their paths
// relative to the capture record.
type outputList map[string]outputAttempt

// An outputAttempt is the last request for one file.
type outputAttempt struct {
	at        string // RFC 3339 in UTC, which sorts by time
	succeeded bool
}

// SkipLeftover reports whether the file at the path name is left over from another capture, and if
// so records that it was skipped. It returns false until the capture record has been read.
func (r *Reader) SkipLeftover(name string) bool {
	if !r.capture.Record.isLeftover(name) {
		return false
	}
	r.metadata.AddGap(documents.SkippedInput(text.Untrusted(name), reasonLeftover))
	return true
}

// isLeftover reports whether the path name is that of a file of the capture script, and this run
// of the script did not write it. Such files remain when a capture is extracted over another one.
// It returns false for a nil, handwritten or redacted record.
func (rec *CaptureRecord) isLeftover(name string) bool {
	if rec == nil || len(rec.outputs) == 0 && !rec.FoundSeveralClusters() {
		return false
	}
	dir, _ := path.Split(string(rec.Source.Name))
	relative, isInCapture := strings.CutPrefix(name, dir)
	if !isInCapture {
		return false
	}
	if attempt, isListed := rec.outputs[relative]; isListed {
		return !attempt.succeeded
	}
	return scriptOutputPattern().MatchString(relative)
}

// add records the result of the command in entry, unless a later command has the same output. The
// script may probe the store with the command that later fetches nodes_config.
func (l outputList) add(entry *recordEntry) {
	name := entry.outputPath()
	if name != "" && entry.at.Str >= l[name].at {
		l[name] = outputAttempt{at: entry.at.Str, succeeded: !entry.failed()}
	}
}

// addIngressReads records whether the script saved ingress reads. wasSaved is the field of
// capture.json that says so. Older scripts lack it, but sent no reads without the key ranges of the
// partitions. Call it after all commands have been added.
func (l outputList) addIngressReads(wasSaved gjson.Result) {
	succeeded := wasSaved.Bool()
	if !wasSaved.Exists() {
		succeeded = l["metadata/partition_table.json"].succeeded || l["restatectl/sql-partitions.json"].succeeded
	}
	if succeeded {
		l[ingressReadsPath] = outputAttempt{succeeded: true}
	}
}

// outputPath returns the path at which the capture script saves the output of the command, or "" if
// the output is not kept or its path is unknown.
func (e *recordEntry) outputPath() string {
	switch request := e.identifyRequest(); {
	case e.file.Str != "":
		return e.file.Str
	case request.Kind.IsStored():
		return "metadata/" + request.Key + ".json"
	case request.fileName() != "":
		return "restatectl/" + request.fileName()
	case e.isSample:
		return e.samplePath()
	case strings.Contains(e.command.Str, " nodes list --extra"):
		return nodesListPath
	}
	return ""
}

// samplePath is outputPath for the query of a progress sample.
func (e *recordEntry) samplePath() string {
	name := "restatectl/sample-1"
	if strings.Contains(e.command.Str, " 2 AS sample,") {
		name = "restatectl/sample-2"
	}
	if e.through.Str != "" {
		name += "-by-" + e.through.Str
	}
	if strings.Contains(e.command.Str, "FROM loglet_workers") {
		return name + "-tails.json"
	}
	return name + "-leaders.json"
}
