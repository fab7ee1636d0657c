package serverlog

import "testing"

// The phrases are those of Restate 1.7.12 and 1.8.1, and of the libraries in them.
func TestLookupReason_IsAsSpecificAsTheMessage(t *testing.T) {
	const bind = "[admin-api-server] failed binding to address '[::]:9070': "
	for message, want := range map[string]Reason{
		"'latest.json' has validation errors: cluster fingerprint mismatch, expected:'4ll'": ReasonForeignSnapshots,
		"cluster fingerprint mismatch: data directory belongs to cluster with fingerprint":  "its data directory belongs to another cluster",
		"cluster fingerprint mismatch: expected dngtM3LzAFF, got 4zRJdSScPoK":               "it belongs to another cluster than a peer or the metadata store",

		"segment index found in metadata does not match expected 3!=4": ReasonLostRace,
		"does not match expected length":                               "",

		bind + "Address in use (os error 98)":         ReasonAddressInUse,
		bind + "Address already in use (os error 98)": ReasonAddressInUse,
		bind + "Address not available (os error 99)":  "it cannot listen at its address",
		bind + "Permission denied (os error 13)":      "it cannot listen at its address",
		"connect error: Permission denied":            "it lacks a permission",

		"failed to decode Bilrost message: value out of domain": ReasonNewerMetadata,
		"failed to decode Bilrost message: message truncated":   "it cannot decode some data",

		"log-server storage marker was found but it was created by another node":      ReasonOtherNodesStore,
		"metadata-server storage marker was found but it was created by another node": "its data belongs to another node",

		"status code: 403 Forbidden: <Error><Code>AccessDenied</Code>": "access to the object store is denied",
		"proxy responded with 403 Forbidden":                           "a request was denied with 403 Forbidden",

		"Shutdown requested reason=This node has been removed from nodes configuration": "it was removed from the cluster while it ran",

		"failed writing to metadata store: while receiving response with status: 404 Not Found": ReasonNoMetadataServer,
		"failed writing to metadata store: non-2xx status code: 404 Not Found":                  "",
		"no snapshot: while receiving response with status: 404 Not Found":                      "",

		"LOCK: Resource temporarily unavailable":     ReasonDirectoryLocked,
		"lock hold by current process, acquire time": "it tried to open one of its databases twice",

		"Local partition store for partition 1 is sealed due to":         "its local store is not safe to use, and has to be replaced",
		"partition store for partition does not exist in local database": "",

		"cannot find the tail of the loglet: Insufficient nodes responded": "too few log servers answer",
		"cannot find the tail of the loglet: Failed to seal loglet_id=0_1": "the end of a log segment cannot be determined",
	} {
		if got := lookupReason(message); got != want {
			t.Errorf("lookupReason(%q) = %q, want %q", message, got, want)
		}
	}
}
