package serverlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// longKey is a secret without spaces, such as a key file in base64.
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
		"two spaces before the cause":          {"10 retries  - no route", "10 retries - no route"},
		"a terminal escape":                    {"no\x1b[2J route", "… route"},
		"a query string":                       {"PUT /bucket/x?X-Amz-Signature=S3CR3T - 412", "PUT … - 412"},
		"a URL with a space":                   {"GET https://host/my key?sv=1&sig=S3CR3T: 409", "GET https://…: 409"},
		"a header":                             {"bad header Authorization: Bearer S3CR3T", "bad header Authorization: Bearer …"},
		"two labels":                           {"bad bearer token S3CR3T", "bad bearer token …"},
		"spaces around an equals sign":         {"bad password = swordfish", "bad password …"},
		"a label of two words":                 {"secret key swordfish is bad", "secret key … is bad"},
		"another scheme":                       {"bad header Authorization: Token swordfish", "bad header Authorization: Token …"},
		"a password":                           {"no login with password swordfish", "no login with password …"},
		"a password before a known error":      {"password: S3CR3T Connection refused", "password: … Connection refused"},
		"a token in a quoted cause":            {`code: 3, message: "token S3CR3T is bad"`, "code: 3, message: 'token … is bad'"},
		"a token in prose":                     {"the token has lapsed", "the token has lapsed"},
		"single quotes":                        {"can't use 'S3 CR3T' as the peers' id", "can't use … as the peers' id"},
		"the name of a cluster":                {"no cluster 'shop' here", "no cluster 'shop' here"},
		"an address after a URL":               {"GET http://host/x - 429: ask a@b.org", "GET http://… - 429: ask …"},
		"an address after a port":              {"GET http://host:80 - 429: ask a@b.org", "GET http://… - 429: ask …"},
		"an address after a password":          {"GET http://u:p w@host - 429: ask a@b.org", "GET http://… - 429: ask …"},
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
		"a URL that looks like a key":   {"cannot open s3://acme/restate/Snapshots/Europe/cluster0001/customer-a.internal/x", "cannot open s3://…"},
		"a short wrapped key":           {"cannot open " + strings.Repeat(strings.Repeat("S3cr", 16)+" ", 2) + "S3cr", "cannot open …"},
		"a long path":                   {"cannot open /var/lib/restate/data/production/n1/logstore", "cannot open /var/lib/restate/data/production/n1/logstore"},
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

// A secret can stand wherever a setting was mistaken for another one, and in an error that
// restate-lint does not know.
func TestRead_QuotesNoSecretOfAnyShape(t *testing.T) {
	secrets := []string{
		"SEKRETa0AfH6SMBx-3kq_9ZtY1wLr8", "AKIAIOSFODNN7EXAMPLE", "wJalr/Kmdeng/bPxRfiCYEXAMPLEKEY", "hunter2",
		"pa$$word", "p@ssword", "geheimnisvölle", "admin:swordfish", "correct-horse-battery-staple",
		"tok_live_4eC39HqLyjW", "xoxb-123456789012-abc", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhIn0.",
		"123e4567-e89b-12d3-a456-426614174000", "9f86d081884c7d65", "c2VjcmV0cw==", "qzxwvkrtplmnb", "SEKRETvalue",
	}
	for _, cause := range []string{"cannot use %s here", "cannot use (%s) here", "cannot use cluster '%s' here",
		"cannot use /etc/%s here", "cannot use %s, here: Permission denied"} {
		for _, secret := range secrets {
			logged := fmt.Sprintf(cause, secret)
			got := readOnlyLog(t, logOf("Restate application failed error="+logged)).Messages[0]
			for _, shown := range []string{got.Quote, string(got.Reason)} {
				for i := range len(secret) - 3 {
					if part := secret[i : i+4]; strings.Contains(shown, part) && !strings.Contains(cause, part) {
						t.Errorf("%q is quoted as %q", logged, shown)
						break
					}
				}
			}
			if got.Quote == "" {
				t.Errorf("%q has no quote, want its cause", logged)
			}
		}
	}
}

func TestQuoteClause_KeepsWordsNumbersAndIDs(t *testing.T) {
	for _, clause := range []string{
		"the log-server of N3:7 can't reach 10.0.0.12:5122 or [::1]:5122 after 2.5s",
		"gRPC status UNAVAILABLE, code RT0002: NoSuchBucket",
		"loglet 1_0 has a gap [121..155] before Lsn(18446744073709551615)",
		"entry v12 has 7.6 KiB, or 99% of max_size",
		"cannot apply inv_1gdJBtdVEcM942bjcDmb1c1khoaJe11Hbz from /var/lib/restate/db/000034.sst",
		"Restate version '1.8.1' needs worker.snapshots.destination",
	} {
		if got := quoteClause(clause); got != clause {
			t.Errorf("quoteClause(%q) = %q, want it unchanged", clause, got)
		}
	}
}

// The prefilter skips most of a long log, and must count those lines too.
func TestPlace_IsTheLineOfTheMessage(t *testing.T) {
	for _, before := range []int{0, 1, 3000} {
		lines := append(slices.Repeat([]string{"Nothing of interest"}, before), "Restate application failed error=no luck")
		got := readOnlyLog(t, logOf(lines...)).Messages[0]
		if want := fmt.Sprintf("%v:%d", got.Source.Name, before+1); got.Place() != want {
			t.Errorf("Place() = %q, want %q", got.Place(), want)
		}
	}
}
