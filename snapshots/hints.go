package snapshots

// AddressHint accompanies the commands that export documents. They have no address of their own,
// because restatectl refuses --single-address beside RESTATECTL_ADDRESS, and 1.3.2 lacks it. Behind
// a forwarded port, an export without that option fails, or reads another cluster.
const AddressHint = "Use the same address options as before."

// ReplacementHint follows the advice to export a damaged document again. All files in a folder form
// one capture, so the old file must leave. It is kept because it may be the only evidence.
const ReplacementHint = "To use the new export, move the old file out of the capture's folder and keep it, " +
	"then give the new file its name and place."

// ExportHint tells the user how to obtain usable input. It ends the error for input that is not
// understood, unless that has a more specific hint.
const ExportHint = "check the output of `restatectl metadata get -k bifrost_config` " +
	"and `restatectl metadata get -k nodes_config`, " +
	"or take a full capture on a node with `restate-lint capture | sh > NEW-CAPTURE`"

// NewerReleaseHint tells the user what to do about a value that restate-lint does not know.
const NewerReleaseHint = "If the cluster runs a newer Restate release, check the capture with a newer restate-lint."
