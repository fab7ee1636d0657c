package serverlog

import (
	"strings"
	"testing"
)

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

// longKey is a secret without spaces that no mask recognizes, such as a key file in base64.
var longKey = strings.Repeat("S3CR3T", 50)

func TestQuoteError_ReachesTheCauseAndOmitsSecrets(t *testing.T) {
	const denied = "403 Forbidden: "
	for name, test := range map[string]struct{ message, want string }{
		"a URL":             {"GET https://host/key?sig=secret: timed out", "GET https://…: timed out"},
		"a URL in brackets": {"[http://[::1]:5122/] 502 Bad Gateway", "[http://…] 502 Bad Gateway"},
		"a mistyped password": {
			`cannot parse s3://user:se "cr) et@host/bucket as a URL`, "cannot parse s3://… as a URL",
		},
		"XML with a code": {
			denied + "<?xml version=\"1.0\"?>\n<Error>\n<Code>Expired</Code><Key>secret</Key></Error>",
			denied + "Expired",
		},
		"XML without a declaration":            {denied + "<Error><Code>Expired</Code><Key>secret</Key>", denied + "Expired"},
		"HTML":                                 {"502 Bad Gateway: <html><body>secret", "502 Bad Gateway"},
		"a quoted value":                       {`no file Path { raw: "secret" }: not found`, "no file Path { raw: … }: not found"},
		"a quoted cause":                       {`code: 14, message: "no route"`, "code: 14, message: 'no route'"},
		"a quoted cause in JSON":               {`code: 14, message: \"no route\"","token":"secret"}`, "code: 14, message: 'no route'"},
		"a JSON string that ends with a space": {`no route ","token":"secret"}`, "no route"},
		"the fields of the compact format":     {`no route token="secret"`, "no route"},
		"two spaces before the cause":          {"10 retries  - no route", "10 retries  - no route"},
		"a terminal escape":                    {"no\x1b[2J route", "no[2J route"},
		"a query string":                       {"PUT /bucket/x?X-Amz-Signature=S3CR3T - 412", "PUT /bucket/x?… - 412"},
		"a URL with a space":                   {"GET https://host/my key?sv=1&sig=S3CR3T: 409", "GET https://… key?…: 409"},
		"a header":                             {"bad header Authorization: Bearer S3CR3T", "bad header Authorization: Bearer …"},
		"two labels":                           {"bad bearer token S3CR3T", "bad bearer token …"},
		"a password":                           {"no login with password swordfish", "no login with password …"},
		"a password before a known error":      {"password: S3CR3T Connection refused", "password: … Connection refused"},
		"a token in a quoted cause":            {`code: 3, message: "token S3CR3T is bad"`, "code: 3, message: 'token … is bad'"},
		"a token in prose":                     {"the token has lapsed", "the token has lapsed"},
		"single quotes":                        {"can't use 'S3 CR3T' as the peers' id", "can't use … as the peers' id"},
		"the name of a cluster":                {"no cluster 'shop' here", "no cluster 'shop' here"},
		"an address after a URL":               {"GET http://host/x - 429: ask a@b.org", "GET http://… - 429: ask …@b.org"},
		"an address after a port":              {"GET http://host:80 - 429: ask a@b.org", "GET http://… - 429: ask …@b.org"},
		"an address after a password":          {"GET http://u:p w@host - 429: ask a@b.org", "GET http://… - 429: ask …@b.org"},
		"a password like a port":               {"bad s3://user:12/3 4@host/bucket: 400", "bad s3://…: 400"},
		"a password like a clause":             {"bad s3://user:se: cr - et@host/bucket: 400", "bad s3://…: 400"},
		"a password without a host":            {"bad s3://user:se cret/bucket: 400", "bad s3://…: 400"},
		"a long key at the end":                {"cannot open " + longKey, "cannot open …"},
		"a long key at the beginning":          {longKey + " is no file", "… is no file"},
		"only a long key":                      {longKey, "…"},
		"a long chain of errors": {
			strings.Repeat("wrapper: ", 40) + "no route",
			strings.Repeat("wrapper: ", 11) + "… " + strings.Repeat("wrapper: ", 10) + "no route",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := quoteError(test.message, test.message); got != test.want {
				t.Errorf("quoteError(%q) = %q, want %q", test.message, got, test.want)
			}
		})
	}
}

func TestIsNameMismatch_SurvivesTheShorteningOfAQuote(t *testing.T) {
	name := strings.Repeat("x", 200)
	logged := "failed validating and updating cluster marker: trying to open data directory belonging to cluster '" +
		name + "' as cluster 'shop'. Make sure that the right cluster accesses the data directory."
	if message := (Message{Quote: quoteError(logged, logged)}); !message.IsNameMismatch() {
		t.Errorf("IsNameMismatch() = false for the quote %q, want true", message.Quote)
	}
}

// An unknown fatal error has the server's own words as its reason, which timeline prints.
func TestRead_MasksReasonOfFatalError(t *testing.T) {
	for name, test := range map[string]struct {
		cause string
		want  Reason
	}{
		"a password":                    {"no login with password swordfish", "no login with password …"},
		"a URL":                         {"cannot parse s3://user:S3CR3T@host/bucket", "cannot parse s3://…"},
		"a double quote":                {`invalid string "{\"key\":\"S3CR3T\"}", expected a struct`, "invalid string …"},
		"a value that was quoted twice": {`invalid string "\"S3CR3T\"", expected a struct`, "invalid string …"},
		"a long key":                    {"cannot open " + longKey, "cannot open …"},
		"a wrapped key":                 {"cannot open " + strings.Repeat(strings.Repeat("S3cr", 16)+" ", 9) + "S3==: too long", "cannot open …: too long"},
		"a short wrapped key":           {"cannot open " + strings.Repeat(strings.Repeat("S3cr", 16)+" ", 2) + "S3cr", "cannot open …"},
		"a long path":                   {"cannot open /var/lib/restate/data/production/node1/logstore", "cannot open /var/lib/restate/data/production/node1/logstore"},
		"a key at the limit of a value": {
			"cannot open " + strings.Repeat("x", maxValueBytes-40) + " or " + longKey, "cannot open … or",
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := readOnlyLog(t, logOf("Restate application failed error="+test.cause))
			if got := log.Messages[0].Reason; got != test.want {
				t.Errorf("Reason = %q, want %q", got, test.want)
			}
		})
	}
}
