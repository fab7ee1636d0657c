package snapshots

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/property"
)

// randomChain returns the JSON of a chain in which most segments match the template. It can be
// empty, and longer than maxCompactSegments.
func randomChain(random *rand.Rand) string {
	var chain []string
	for i := range []int{0, 1, 2, 7, 8, 20, maxCompactSegments + 50}[random.IntN(7)] {
		segment := segmentJSON(i, fmt.Sprintf("[%d,%d]", 1+random.IntN(3), 4+random.IntN(300)))
		switch random.IntN(40) {
		case 0:
			segment = localSegment
		case 1:
			segment = strings.Replace(segment, `\"node\":1`, `\"node\":2`, 1)
		case 2:
			segment = strings.Replace(segment, "N1:2", "nobody", 1)
		}
		chain = append(chain, segment)
	}
	return strings.Join(chain, ",")
}

// The reader holds back the segments that match the template until the logs are sorted. That must
// not show, even if other segments interrupt them, a log has no valid id, or the file is cut off.
func TestReadLogs_AgreesWithGeneralParser(t *testing.T) {
	// Both spellings have the same length, so the offsets agree. Only the first can match a template.
	const usual, unusual = `{\"loglet_id\": `, `{ \"loglet_id\":`
	read := func(document, spelling string) (logs []*Log) {
		for log := range snapshotOf(strings.ReplaceAll(document, usual, spelling)).Logs.All() {
			logs = append(logs, &Log{ID: log.ID, Segments: append([]Segment{}, log.Segments...), offset: log.offset})
		}
		return logs
	}
	random := property.Rand(1)
	for round := range property.Cases(40) {
		var entries []string
		for _, id := range random.Perm(5) {
			name := strings.Replace(fmt.Sprint(id), "4", "null", 1)
			entries = append(entries, fmt.Sprintf(`[%s,{"chain":[%s]}]`, name, randomChain(random)))
		}
		document := `{"version":5,"logs":[` + strings.Join(entries, ",") + `]}`
		document = strings.ReplaceAll(document, `{\"loglet_id\":`, usual)
		if round%2 == 0 {
			document = document[:len(document)-random.IntN(len(document)/2)]
		}
		diff := cmp.Diff(read(document, unusual), read(document, usual), cmp.AllowUnexported(Log{}, Segment{}))
		if diff != "" {
			t.Fatalf("document %d mismatch (-general parser +fast path):\n%s", round, diff)
		}
	}
}
