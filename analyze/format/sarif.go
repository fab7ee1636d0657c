package format

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// sarifFormat has a run for each capture. Code scanning closes the alerts that a run does not have any more, unless the run failed: where
// something cannot be read they stay open, and the other captures do not suffer. Columns count bytes, as everywhere in this program, which makes no
// difference to SARIF's way of counting in text that is ASCII.
var sarifFormat = Format{Name: "sarif", Usage: "SARIF 2.1.0, for code scanning", print: gathered(sarifRunOf, writeSARIF)}

type sarifRun struct {
	name                   text.Untrusted
	results, notifications []sarif
	failed                 bool
}

// sarifRuns is how many runs of a file code scanning takes. Of more captures, some share one.
const sarifRuns = 20

// A sarif is an object of SARIF 2.1.0. Tests compare all that is written with the official schema.
type sarif map[string]any

func sarifText(text string) sarif { return sarif{"text": text} }

// sarifRule describes a rule. All of it is ours.
func sarifRule(rule *lint.Rule) sarif {
	explained := Explain(rule).page(Text{})
	return sarif{
		"id":                   rule.ID,
		"shortDescription":     sarifText(wording.Sentence(rule.Summary)),
		"fullDescription":      sarifText(rule.Doc.Why),
		"help":                 sarif{"text": string(asText(explained)), "markdown": string(asMarkdown(explained))},
		"defaultConfiguration": sarif{"level": rule.Severity},
		"properties":           sarif{"tags": []string{string(rule.Category)}},
	}
}

// sarifRunOf is the run of a capture. A note is a notification, and a result if somebody should look at it. Of records at risk, the findings tell.
func sarifRunOf(options Options, r *analyze.Result, notes []note) []*sarifRun {
	run := &sarifRun{name: r.Name, results: []sarif{}, notifications: []sarif{}}
	for _, n := range notes {
		level := cmp.Or(positive(n.severity), "none")
		if n.severity > 0 && (n.check != conditionCheck || r.Condition.Service == health.Outage || r.Condition.Service == health.UndecidedService) {
			run.results = append(run.results, sarifResult(r, string(n.check), n.fingerprint, level, sarifMessage(n.text), sarifPlace(r, text.Position{File: n.file})))
		}
		run.failed = run.failed || n.severity == lint.Error && n.check != conditionCheck
		run.notifications = append(run.notifications, sarifNotification(n.check, level, r.Name.String()+": "+n.text))
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Suppressed == nil || options.Text.ShowSuppressed {
			run.results = append(run.results, sarifFinding(r, f))
		}
	}
	return []*sarifRun{run}
}

func sarifNotification(id check, level, text string) sarif {
	return sarif{"descriptor": sarif{"id": id}, "level": level, "message": sarifText(sarifMessage(text))}
}

func sarifResult(r *analyze.Result, rule, fingerprint, level, message string, place sarif) sarif {
	return sarif{
		"ruleId": rule, "level": level, "message": sarifText(message), "locations": []sarif{place},
		"partialFingerprints": sarif{
			"restateLintEntity/v1": fingerprint,
			// Code scanning knows an alert again by this one, and would otherwise make it of the source line, which changes
			// whenever the cluster is captured.
			"primaryLocationLineHash": fingerprintHash(r.Name, fingerprint)[:16] + ":1",
		},
	}
}

func sarifFinding(r *analyze.Result, f *lint.Finding) sarif {
	properties := sarif{ // what SARIF has no place for
		"snapshot": r.Name.String(), "fingerprint": f.Fingerprint, "pointer": f.At.Pointer,
		"nodeset": f.Nodeset, "observed": f.Observed, "expected": f.Expected, "why": f.Why,
	}
	maps.DeleteFunc(properties, func(_ string, value any) bool { return value == "" })
	if len(f.Steps) > 0 {
		properties["steps"] = f.Steps
	}
	if len(f.CausedBy) > 0 {
		properties["causedBy"] = f.CausedBy
	}
	message := sarifMessage(f.Message + within(r, f))
	var places []sarif
	for i, related := range f.Related {
		if related.At.File == "" {
			message += "; " + sarifMessage(related.Message)
			continue
		}
		place := sarifPlace(r, related.At)
		place["id"], place["message"] = i+1, sarifText(sarifMessage(related.Message))
		places = append(places, place)
		message += fmt.Sprintf("; [%s](%d)", sarifPlaceholder().ReplaceAllString(sarifBrackets.Replace(related.Message), "{$0}"), i+1)
	}
	location := sarifPlace(r, placeOf(r, f))
	location["logicalLocations"] = sarifEntities(&f.Subject)
	result := sarifResult(r, f.Rule, f.Fingerprint, f.Severity.String(), withStep(message, sarifMessage(firstStep(f.Steps))), location)
	result["properties"] = properties
	if len(places) > 0 {
		result["relatedLocations"] = places
	}
	if s := f.Suppressed; s != nil {
		result["suppressions"] = []sarif{{
			"kind": "external", "status": "accepted", "justification": s.Reason,
			"properties": sarif{"by": s.By, "owner": s.Owner, "expires": s.Expires},
		}}
	}
	return result
}

// In the text of a message, "[text](1)" is a link and "{0}" a placeholder.
var (
	sarifPlaceholder = text.LazyRegexp(`\{[0-9]+\}`)
	sarifBrackets    = strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`)
)

// sarifMessage is a text as the text of a message without links.
func sarifMessage(text string) string {
	if strings.Contains(text, "](") {
		text = sarifBrackets.Replace(text)
	}
	return sarifPlaceholder().ReplaceAllString(text, "{$0}")
}

// sarifPlace has the file as a relative reference (RFC 3986).
func sarifPlace(r *analyze.Result, at text.Position) sarif {
	file := url.URL{Path: filePath(r, at.File)}
	place := sarif{"artifactLocation": sarif{"uri": file.String()}}
	line, column := lineOf(r, at)
	if line > 0 {
		place["region"] = sarif{"startLine": line, "startColumn": column}
	}
	return sarif{"physicalLocation": place}
}

// sarifEntities are the entities that a finding is about, from the outermost: log 0, its segment 2, its member N4.
func sarifEntities(s *lint.Subject) (list []sarif) {
	path := ""
	for _, step := range s.Path() {
		path = listed("/", path, step.Kind, step.Name)
		list = append(list, sarif{"name": step.Name, "fullyQualifiedName": path, "kind": step.Kind})
	}
	if len(list) == 0 {
		return []sarif{{"name": "cluster", "fullyQualifiedName": "cluster", "kind": "cluster"}}
	}
	return list
}

// writeSARIF writes the runs. Those of several captures have names, by which code scanning tells them apart.
func writeSARIF(w io.Writer, options Options, all []*sarifRun, total *Tally) error {
	if len(all) == 0 {
		all = sarifRunOf(options, &analyze.Result{}, nil)
	}
	byID := make(map[string]*sarifRun)
	for _, run := range all {
		id := "restate-lint/" + run.name.String() + "/"
		if len(all) > sarifRuns {
			id = fmt.Sprintf("restate-lint/%d/", crc32.ChecksumIEEE([]byte(run.name))%sarifRuns)
		}
		if shared := byID[id]; shared != nil {
			run = &sarifRun{run.name, append(shared.results, run.results...), append(shared.notifications, run.notifications...), shared.failed || run.failed}
		}
		byID[id] = run
	}
	var remarks, runs []sarif
	for _, remark := range total.Remarks {
		remarks = append(remarks, sarifNotification("suppression", "note", remark.String()))
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		of := byID[id]
		invocation := sarif{"executionSuccessful": !of.failed, "toolExecutionNotifications": of.notifications}
		if len(remarks) > 0 && len(runs) == 0 {
			invocation["toolConfigurationNotifications"] = remarks
		}
		run := sarif{"tool": sarif{"driver": sarifDriver(options, of.results)}, "results": of.results, "invocations": []sarif{invocation}}
		if len(all) > 1 {
			run["automationDetails"] = sarif{"id": id}
		}
		runs = append(runs, run)
	}
	return EncodeJSON(w, sarif{
		"version": "2.1.0",
		"$schema": "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json",
		"runs":    runs,
	})
}

// sarifChecks say what notifications are about.
var sarifChecks = []struct {
	id    check
	about string
}{
	{"suppression", "an entry of the configuration does nothing, or not any more"},
	{conditionCheck, "what the cluster can do"},
	{crashedCheck, "a rule crashed, so more may be wrong than the results say"},
	{failedCheck, "a capture could not be checked at all"},
	{unreadableCheck, "something was captured and cannot be read, so more may be wrong than the results say"},
	{gapCheck, "restatectl did not get something"},
	{undecidedCheck, "rules lack evidence that was not captured, which does not mean that they passed"},
}

// sarifDriver describes this program, and the checks that gave results.
func sarifDriver(options Options, results []sarif) sarif {
	described, notifications := []sarif{}, []sarif{}
	used := func(id string) bool {
		return slices.ContainsFunc(results, func(result sarif) bool { return result["ruleId"] == id })
	}
	for _, check := range sarifChecks {
		about := sarif{"id": check.id, "shortDescription": sarifText(check.about)}
		notifications = append(notifications, about)
		if used(string(check.id)) {
			described = append(described, about)
		}
	}
	for _, rule := range options.Rules {
		if used(rule.ID) {
			described = append(described, sarifRule(rule))
		}
	}
	return sarif{"name": options.Tool.Name, "version": options.Tool.Version, "rules": described, "notifications": notifications}
}
