package remedies

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/evidence"
)

const (
	setHeaderInS3  = "aws s3 cp OBJECT OBJECT --metadata-directive REPLACE --content-encoding binary/bilrost+v1"
	setHeaderInGCS = "gcloud storage objects update OBJECT --content-encoding=binary/bilrost+v1"
)

// headerTools returns the commands that show and set the Content-Encoding header of an object in the
// metadata bucket, and a sentence on how to fill in the second.
func headerTools(capture *evidence.Capture) (show, set, usage string) {
	switch capture.MetadataBucketScheme() {
	case "gs":
		return "`gcloud storage objects describe`", setHeaderInGCS, "Replace OBJECT with its gs:// URL."
	case "s3":
		return "`aws s3api head-object`", setHeaderInS3, "Replace OBJECT with its s3:// URL."
	}
	return "`aws s3api head-object` or `gcloud storage objects describe`", setHeaderInS3,
		"Replace OBJECT with its s3:// URL. For a gs:// URL, run `" + setHeaderInGCS + "` instead."
}

// restoreEncoding returns the action RestoreContentEncoding for a cluster with a running node.
func restoreEncoding(capture *evidence.Capture) actions.Action {
	_, set, usage := headerTools(capture)
	action := actions.RestoreContentEncoding.Described("Set `Content-Encoding: binary/bilrost+v1` again on each "+
		"object for which `restatectl metadata get` reports a codec error. {} `s5cmd sync`, `rclone sync` "+
		"without -M on every run, and any copy through a directory drop this header.", usage)
	action.Command = message.New("{}", set)
	return action
}

// restoreEncodingUnasked returns the action RestoreContentEncoding for a cluster in which no node
// can be asked which objects it fails to decode. The operator inspects the bucket instead. The
// given finding is a sentence that states the evidence, and begins the instruction.
func restoreEncodingUnasked(capture *evidence.Capture, finding string) actions.Action {
	show, set, usage := headerTools(capture)
	action := actions.RestoreContentEncoding.Described("{} Set it again on each metadata object for which "+
		"{} shows none. {} Leave out the objects that Restate 1.5 or older wrote last: they have the word "+
		"`version` in their first ten bytes, and this header would make them unreadable.", finding, show, usage)
	action.Command = message.New("{}", set)
	return action
}
