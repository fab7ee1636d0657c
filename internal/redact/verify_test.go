package redact

import (
	"fmt"
	"testing"
)

func TestCompareReportLines_NamesRuleOrPart(t *testing.T) {
	finding := reportLine{rule: "data-not-kept", keyPath: "findings/title"}
	verdict := reportLine{keyPath: "verdict/text"}
	for want, lines := range map[string][]reportLine{
		"the rule data-not-kept would give another result on the redacted copy": {finding, verdict},
		"the redacted copy would get another verdict":                           {verdict},
	} {
		for _, err := range []error{compareReportLines(lines, nil), compareReportLines(nil, lines)} {
			if got := fmt.Sprint(err); got != want {
				t.Errorf("compareReportLines() = %s, want %s", got, want)
			}
		}
	}
}
