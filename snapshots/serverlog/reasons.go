package serverlog

import (
	"strings"
)

// A Reason is why something failed, in words that fit behind a colon; empty if it is not known.
type Reason string

// The reasons that mean more than their words.
const (
	// OtherWasQuicker says that the log got its new segment from another node.
	OtherWasQuicker Reason = "another node was quicker"
	// Continues is no trouble: the partition goes on from a snapshot.
	Continues Reason = "the log was trimmed, and it continues from a snapshot"
	// NoLog is an effect: whatever keeps the log from being created is the cause.
	NoLog Reason = "its log does not exist yet"
	// Replaced says that a second process was started as the same node. Restate ends the first one then.
	Replaced Reason = "a second process was started as the same node"
	// People can repair these.
	DiskFull         Reason = "the disk is full"
	ForeignSnapshots Reason = "the snapshots belong to another cluster"
	NewerMetadata    Reason = "this release cannot read metadata that a newer one wrote"
)

// reasons are what error messages contain. The first one that fits counts, so causes stand before their effects.
var reasons = []struct {
	contains string
	reason   Reason
}{
	{"does not match expected", OtherWasQuicker},
	{"No space left on device", DiskFull},
	{"Read-only file system", "the disk can only be read"},
	{"Input/output error", "the disk is broken"},
	{"fingerprint mismatch", ForeignSnapshots},
	{"reusing a snapshot repository", ForeignSnapshots},
	{"unknown discriminant", NewerMetadata},
	{"failed to decode Bilrost", NewerMetadata},
	{"node has been preempted", Replaced},
	{"has lost its data", "its log server lost its data"},
	{"failed binding to address", "its address is already in use"},
	{"Address already in use", "its address is already in use"},
	{"lock hold by current process", "another process uses its data directory"},
	{"Resource temporarily unavailable", "another process uses its data directory"},
	{"Permission denied", "it may not open its files"},
	{"Too many open files", "it has too many open files"},
	{"Corruption:", "its files are damaged"},
	{"no snapshot repository is configured", "the log was trimmed, and there is no snapshot repository"},
	{"but no snapshot", "the log was trimmed, and no snapshot has the missing records"},
	{"will attempt to fast-forward", Continues},
	{"snapshot-related error", "the snapshot repository does not answer, or has no usable snapshot"},
	{"data-loss gap", "records of its log are lost"},
	{"store for partition", "its local store is ahead of the log, and has to be replaced"},
	{"not enough candidate nodes", "there are too few log servers for the configured replication"},
	{"cannot find the tail", "too few log servers answer"},
	{"no log exists", NoLog},
}

// reasonOf finds the reason in an error message.
func reasonOf(message string) Reason {
	for i := range reasons {
		if strings.Contains(message, reasons[i].contains) {
			return reasons[i].reason
		}
	}
	return ""
}

// reasonIn is what an error message says itself behind the parts that only say what failed. Addresses and paths are left out.
func reasonIn(message string) Reason {
	for _, end := range []string{"\n", `","`, `"}`, " restate.error.code", `\n`} {
		message, _, _ = strings.Cut(message, end)
	}
	if scheme, _, found := strings.Cut(message, "://"); found {
		message = scheme + "://…"
	}
	for {
		what, rest, found := strings.Cut(message, ": ")
		if !found || !strings.HasSuffix(what, "failed") && !strings.HasSuffix(what, "error") {
			return Reason(strings.Map(func(c rune) rune {
				if c != '…' && (c < ' ' || c > '~' || strings.ContainsRune("`$\\<>#", c)) {
					return -1
				}
				return c
			}, message[:min(len(message), 150)]))
		}
		message = rest
	}
}
