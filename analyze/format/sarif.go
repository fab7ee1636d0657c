package format

import (
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/text"
)

var sarifFormat = Format{
	Name:  "sarif",
	Usage: "SARIF 2.1.0, for code scanning",
	print: func(w io.Writer, options Options) Printer { return &sarifPrinter{Options: options, w: w} },
}

// A sarifPrinter writes a run for each capture. Code scanning closes the alerts that a run does not have any more, unless the run failed: where
// something cannot be read they stay open, and the other captures do not suffer. Columns count bytes, as everywhere in this program, which makes no
// difference to SARIF's way of counting in text that is ASCII.
type sarifPrinter struct {
	Options
	w    io.Writer
	runs []sarifRun
}

type sarifRun struct {
	name                   snapshots.Untrusted
	results, notifications []sarif
	failed                 bool
}

// sarifRuns is how many runs of a file code scanning takes. Of more captures, some share one.
const sarifRuns = 20

// A sarif is an object of SARIF 2.1.0. Tests compare all that is written with the official schema.
type sarif map[string]any

func sarifText(text string) sarif { return sarif{"text": text} }

// sarifRule describes a rule. All of it is ours.
func sarifRule(rule *rules.Rule) sarif {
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

func (p *sarifPrinter) Result(r *analyze.Result) error {
	p.add(r, notesOf(r)...)
	return nil
}

// add adds a run. A note is a notification, and a result if somebody should look at it. Of records at risk, the findings tell.
func (p *sarifPrinter) add(r *analyze.Result, notes ...note) {
	results := []sarif{}
	notifications := []sarif{}
	failed := false
	for _, n := range notes {
		level, isResult := "none", n.severity > 0
		if isResult {
			level = n.severity.String()
		}
		if n.check == "condition" {
			isResult = isResult && (r.Condition.Service == condition.Outage || r.Condition.Service == condition.UndecidedService)
		}
		if isResult {
			results = append(results, sarifResult(r, n.check, n.about, level, sarifMessage(n.text), snapshots.Position{File: n.file}))
		}
		failed = failed || n.severity == rules.Error && n.check != "condition"
		notifications = append(notifications, sarif{"descriptor": sarif{"id": n.check}, "level": level, "message": sarifText(sarifMessage(r.Name.String() + ": " + n.text))})
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Suppressed == nil || p.Text.ShowSuppressed {
			results = append(results, sarifFinding(r, f))
		}
	}
	p.runs = append(p.runs, sarifRun{r.Name, results, notifications, failed})
}

func sarifResult(r *analyze.Result, rule, fingerprint, level, message string, at snapshots.Position) sarif {
	return sarif{
		"ruleId": rule, "level": level, "message": sarifText(message), "locations": []sarif{sarifPlace(r, at)},
		"partialFingerprints": sarif{
			"restateLintEntity/v1": fingerprint,
			// Code scanning knows an alert again by this one, and would otherwise make it of the source line, which changes
			// whenever the cluster is captured.
			"primaryLocationLineHash": fingerprintHash(r.Name, fingerprint)[:16] + ":1",
		},
	}
}

func sarifFinding(r *analyze.Result, f *rules.Finding) sarif {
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
	if step := firstStep(f.Steps); step != "" {
		message = strings.TrimSuffix(message, ".") + ". " + sarifMessage(step)
	}
	result := sarifResult(r, f.Rule, f.Fingerprint, f.Severity.String(), message, placeOf(r, f))
	location := sarifPlace(r, placeOf(r, f))
	location["logicalLocations"] = sarifEntities(&f.Subject)
	result["properties"], result["locations"] = properties, []sarif{location}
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
	sarifPlaceholder = text.Pattern(`\{[0-9]+\}`)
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
func sarifPlace(r *analyze.Result, at snapshots.Position) sarif {
	file := url.URL{Path: filePath(r, at.File)}
	place := sarif{"artifactLocation": sarif{"uri": file.String()}}
	line, column := lineOf(r, at)
	if line > 0 {
		place["region"] = sarif{"startLine": line, "startColumn": column}
	}
	return sarif{"physicalLocation": place}
}

// sarifEntities are the entities that a finding is about, from the outermost: log 0, its segment 2, its member N4.
func sarifEntities(s *rules.Subject) (list []sarif) {
	path := ""
	for _, step := range s.Path() {
		path = strings.TrimPrefix(path+"/"+step.Kind+"/"+step.Name, "/")
		list = append(list, sarif{"name": step.Name, "fullyQualifiedName": path, "kind": step.Kind})
	}
	if len(list) == 0 {
		return []sarif{{"name": "cluster", "fullyQualifiedName": "cluster", "kind": "cluster"}}
	}
	return list
}

// End writes the runs. Those of several captures have names, by which code scanning tells them apart.
func (p *sarifPrinter) End(total *Tally) error {
	for _, f := range total.Failures {
		r, n := failed(f)
		p.add(r, n)
	}
	if len(p.runs) == 0 {
		p.add(&analyze.Result{})
	}
	byID := make(map[string]*sarifRun)
	for i := range p.runs {
		run, id := &p.runs[i], "restate-lint/"+p.runs[i].name.String()+"/"
		if len(p.runs) > sarifRuns {
			id = fmt.Sprintf("restate-lint/%d/", crc32.ChecksumIEEE([]byte(run.name))%sarifRuns)
		}
		if shared := byID[id]; shared != nil {
			shared.results = append(shared.results, run.results...)
			shared.notifications = append(shared.notifications, run.notifications...)
			shared.failed = shared.failed || run.failed
		} else {
			byID[id] = run
		}
	}
	var remarks, runs []sarif
	for _, remark := range total.Remarks {
		remarks = append(remarks, sarif{"descriptor": sarif{"id": "suppression"}, "level": "note", "message": sarifText(sarifMessage(remark.String()))})
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		of := byID[id]
		invocation := sarif{"executionSuccessful": !of.failed, "toolExecutionNotifications": of.notifications}
		if len(remarks) > 0 && len(runs) == 0 {
			invocation["toolConfigurationNotifications"] = remarks
		}
		run := sarif{"tool": sarif{"driver": p.driver(of.results)}, "results": of.results, "invocations": []sarif{invocation}}
		if len(p.runs) > 1 {
			run["automationDetails"] = sarif{"id": id}
		}
		runs = append(runs, run)
	}
	return EncodeJSON(p.w, sarif{
		"version": "2.1.0",
		"$schema": "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json",
		"runs":    runs,
	})
}

// driver describes this program, and the checks that gave results.
func (p *sarifPrinter) driver(results []sarif) sarif {
	described, notifications := []sarif{}, []sarif{{"id": "suppression", "shortDescription": sarifText("an entry of the configuration does nothing, or not any more")}}
	used := func(id string) bool {
		return slices.ContainsFunc(results, func(result sarif) bool { return result["ruleId"] == id })
	}
	for _, check := range noteChecks {
		about := sarif{"id": check[0], "shortDescription": sarifText(check[1])}
		notifications = append(notifications, about)
		if used(check[0]) {
			described = append(described, about)
		}
	}
	for _, rule := range p.Rules {
		if used(rule.ID) {
			described = append(described, sarifRule(rule))
		}
	}
	return sarif{"name": p.Tool.Name, "version": p.Tool.Version, "rules": described, "notifications": notifications}
}
