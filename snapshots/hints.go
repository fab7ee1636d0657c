package snapshots

// AddressHint is printed with the restatectl commands that export documents, and tells the user to
// add the address options. These options matter behind a forwarded port, where an export without
// --single-address fails or reads another cluster.
//
// The printed commands cannot include --single-address themselves, because restatectl refuses that
// option if RESTATECTL_ADDRESS is set, and restatectl 1.3.2 lacks it.
const AddressHint = "Use the same address options as before."

// ReplacementHint is printed after the advice to export a damaged document again. All files in a
// folder form one capture, so the user must move the old file out of the folder. It must not be
// deleted, because it may be the only evidence.
const ReplacementHint = "To use the new export, move the old file out of the capture's folder and keep it, " +
	"then give the new file its name and place."

// ExportHint tells the user how to obtain usable input. It is appended to the error message for
// unrecognized input, unless a more specific hint applies.
const ExportHint = "check the output of `restatectl metadata get -k bifrost_config` " +
	"and `restatectl metadata get -k nodes_config`, " +
	"or take a full capture on a node with `restate-lint capture | sh > NEW-CAPTURE`"

// NewerReleaseHint tells the user what to do about a value that restate-lint does not know.
const NewerReleaseHint = "If the cluster runs a newer Restate release, check the capture with a newer restate-lint."
