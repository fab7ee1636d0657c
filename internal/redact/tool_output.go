package redact

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// redactToolOutput redacts a file without documents: a node table, an error message of a tool, or
// unreadable content. observations and gaps are what the parser found in it. It returns nil for a
// file that the parser ignores.
func (r *rewriter) redactToolOutput(content []byte, observations evidence.Observations, gaps []documents.Gap) []byte {
	hasGap := len(gaps) > 0
	switch {
	case len(observations) > 0 && !bytes.HasPrefix(trimStart(content), []byte("WARNING")):
		return formatNodeTable(observations)
	case hasGap && gaps[0].Cause == documents.Skipped:
		return nil
	case hasGap && gaps[0].KeyNotFound:
		return []byte("null\n")
	case len(observations) > 0, hasGap && !gaps[0].IsUnreadable():
		return fmt.Appendln(nil, r.redactMessage(loadAllowlist().toolMessages, string(content)))
	case hasGap && gaps[0].Mistake != 0 && json.Valid(content): // JSON, but no document
		return []byte(`{"version":0}` + "\n")
	case hasGap:
		return []byte("unreadable\n")
	}
	return nil
}

// redactPastedTables returns what the tables of restatectl in content show, if the report rests on
// them. parsed is the capture of that one file.
func (r *rewriter) redactPastedTables(source *text.Source, content []byte, parsed *evidence.Capture) (out []byte) {
	if !r.keepsTables || parsed.Pasted == nil {
		return nil
	}
	tables, _ := pasted.ReadTables(source, content, 0) // verification notices a table that is lost
	for _, table := range tables {
		out = append(out, table.Facts()...)
	}
	if len(out) == 0 {
		return nil
	}
	return append(formatNodeTable(allObservations(parsed)), out...)
}

// allObservations returns all observations of nodes in the parsed capture, including those that the
// parser discarded as outdated. The discarded ones come first.
func allObservations(parsed *evidence.Capture) (all evidence.Observations) {
	for _, conflict := range parsed.StatusConflicts {
		for _, output := range conflict.Discarded {
			all = append(all, output.Rows...)
		}
	}
	return append(all, parsed.Observations...)
}

// formatNodeTable renders parsed observations as the node tables that restatectl prints, without
// names and addresses.
func formatNodeTable(observations evidence.Observations) (out []byte) {
	for i := range observations {
		out = append(out, formatObservation(&observations[i])...)
	}
	return out
}

// formatObservation returns a table with one row, from which the parser reads observation.
func formatObservation(observation *evidence.Observation) string {
	node := observation.Target.String()
	if observation.Target.Generation == 0 {
		node = observation.Target.ID.String()
	}
	switch {
	case observation.Reason == evidence.Unprovisioned:
		return "NODE  META                  UPTIME\nn/a   AwaitingProvisioning  now\n"
	case observation.Reason == evidence.Joining:
		return "NODE  META    UPTIME\nn/a   Member  now\n"
	case observation.Reason == evidence.AwaitingStore:
		return "NODE  META  UPTIME\nn/a   -     now\n"
	case observation.State == evidence.Offline && observation.Reason.ErrorFragment() != "",
		observation.Reason.IsTLSFailure():
		return fmt.Sprintf("NODE  REASON\n%-4v  %s\n", observation.Target.ID, observation.Reason.ErrorFragment())
	case observation.MetadataMembers != nil:
		status := cmp.Or(wording.If(observation.IsMetadataMember, "Member"), wording.If(observation.IsStandby, "Standby"), "-")
		return fmt.Sprintf("NODE         STATUS   VERSION      MEMBERS\n%-11v  %-7s  v%-10d  [%s]\n",
			observation.Target.ID, status, observation.MembersVersion, wording.Join(observation.MetadataMembers, ","))
	case observation.IsUnprovisioned:
		return fmt.Sprintf("NODE         STATUS        MEMBERS\n%-11v  Provisioning  []\n", observation.Target.ID)
	case observation.State == evidence.Dead:
		return fmt.Sprintf("NODE-ID  LAST-SEEN\n%-7v  now\n", node)
	}
	header := "NODE-ID  METADATA  ROLES            UPTIME\n"
	if observation.FromClient {
		header = "NODE     METADATA  ROLES            UPTIME\n"
	}
	member, role := "-", "-"
	if observation.IsMetadataMember {
		member, role = "Member", "metadata-server"
	} else if observation.IsStandby {
		member = "Standby"
	} else if observation.MayBeOutdated() {
		member = "ERR!"
	}
	row := fmt.Sprintf("%-7s  %-8s  %-15s  ", node, member, role)
	if observation.LacksPartitionTable {
		header, row = strings.Replace(header, "UPTIME", "P-TABLE  UPTIME", 1), row+"v0       "
	}
	return header + row + formatUptime(observation) + "\n"
}

func formatUptime(observation *evidence.Observation) string {
	seconds := int(observation.Uptime.Seconds())
	switch {
	case observation.State == evidence.Offline:
		return "offline"
	case observation.State != evidence.Alive:
		return "?"
	case seconds == 0:
		return "now"
	}
	return fmt.Sprintf("%dd %dh %dm %ds", seconds/86400, seconds/3600%24, seconds/60%60, seconds%60)
}
