package redact

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A Capture is a redacted capture that can be shared.
type Capture struct {
	// Files are sorted by name.
	Files []load.File
	Summary

	// logs are the names that the server logs among Files have in the original.
	logs []string
}

// A Summary says how a redacted copy differs from its original.
type Summary struct {
	// OmittedFields counts the fields that were dropped because the allowlist lacks them. Stores
	// counts the databases that were replaced by their documents.
	OmittedFields, Stores int
	// OmitsHistory is true if those databases have earlier values, which a timeline would show.
	OmitsHistory bool
	// HasSameSteps is false if the report on a redacted capture advises other actions.
	HasSameSteps bool
	// Originals maps each pseudonym to the string that it replaces. It must not be shared.
	Originals map[string]string
}

// Kinds of names that New can keep: KeepNodes for node names and hosts, KeepServices for service
// and handler names.
const (
	KeepNodes    = "nodes"
	KeepServices = "services"
)

// New redacts a capture. producer is the name of the program, for the notice in the result. keep
// lists the kinds of names to preserve: KeepNodes, KeepServices or both.
//
// It returns an error if the capture is unreadable or too large, or if redaction would change its
// findings or its health. No part of the capture may be shared in that case.
func New(original load.CaptureRef, producer string, keep ...string) (*Capture, error) {
	return newPseudonymizer().redact(original, producer, keep)
}

// redact implements New, with the pseudonyms of p.
func (p *pseudonymizer) redact(original load.CaptureRef, producer string, keep []string) (*Capture, error) {
	original = original.Preread()
	capture, err := load.Read(original)
	if err != nil {
		return nil, err
	}
	files, storeCount, err := load.Extract(original)
	if err != nil {
		return nil, err
	}
	named := original.NamedFiles()
	notice := func(namedFiles []string) load.File { return original.RedactionNotice(producer, namedFiles) }
	twin := &rewriter{pseudonymizer: p.beginCapture(), notice: notice, namedFiles: named}
	redactor := &rewriter{pseudonymizer: p, notice: notice, namedFiles: named}
	hasHistory := slices.ContainsFunc(capture.Stores, func(s *stores.Store) bool { return len(s.History) > 0 })
	redacted := &Capture{Summary: Summary{Stores: storeCount, OmitsHistory: hasHistory, Originals: p.originals}}
	if redacted.Files, err = redactor.redactCapture(capture, files, keep); err != nil {
		return nil, err
	}
	redacted.OmittedFields, redacted.logs = redactor.omittedFields, redactor.logs

	redactTwin := func() (*pseudonymizer, []load.File, error) {
		twin.ranks = p.rankUsed()
		twinFiles, err := twin.redactCapture(capture, files, keep)
		return twin.pseudonymizer, twinFiles, err
	}
	if redacted.HasSameSteps, err = p.verifySameReport(capture, redacted.Files, redactTwin); err != nil {
		return nil, fmt.Errorf("%w. This is a limit of redact. To go on, %s", err, wayOn(capture))
	}
	return redacted, nil
}

// wayOn returns what the user can do if capture cannot be redacted.
func wayOn(capture *evidence.Capture) string {
	if mistakes := capture.Mistakes(); len(mistakes) > 0 && mistakes[0].Source != "" {
		return fmt.Sprintf("replace or remove %v, which is damaged", mistakes[0].Source)
	}
	return "redact only a part of the input, such as nodes_config.json and bifrost_config.json from `restate-lint export`"
}

// redactCapture returns the files of the redacted copy of capture, sorted by name.
func (r *rewriter) redactCapture(capture *evidence.Capture, files []load.File, keep []string) ([]load.File, error) {
	r.learnNames(capture, keep)
	r.learnContainers(capture.Configs)
	if capture.Record == nil { // which would list the logs under other names
		r.learnRotation(files)
	}
	r.keepsTables = capture.HasPastedEvidence()
	for _, gap := range capture.Gaps {
		if gap.IsLostOutput {
			r.lostOutputs = append(r.lostOutputs, string(gap.Source))
		}
	}
	var redacted []load.File
	var named []string
	for _, file := range files {
		if file.Name == load.RedactionNoticeFile {
			continue
		}
		rewritten, err := r.redactFile(file)
		if r.work > maxWork {
			err = errors.New("the capture exceeds the limit of 12 million values to redact: remove unneeded files")
		}
		if err != nil {
			return nil, fmt.Errorf("%v: %w", text.Untrusted(file.Name), err)
		}
		if rewritten == nil {
			continue
		}
		// The redacted record no longer shows which files the capture script copied, so the name has to.
		isFile := func(config *serverconfig.Server) bool {
			return string(config.Source.Name) == file.Name && config.SyntaxError != nil
		}
		if path.Ext(rewritten.Name) != ".toml" && slices.ContainsFunc(capture.InvalidConfigs, isFile) {
			rewritten.Name += ".toml"
		}
		redacted = append(redacted, *rewritten)
		if r.namedFiles[file.Name] {
			named = append(named, rewritten.Name)
		}
	}
	redacted = append(redacted, r.notice(named))
	slices.SortFunc(redacted, func(a, b load.File) int { return cmp.Compare(a.Name, b.Name) })
	return redacted, nil
}

// learnNames records the kind of each cluster, node, host, service and handler name in capture, and
// marks the names of the kinds in keep as kept.
func (p *pseudonymizer) learnNames(capture *evidence.Capture, keep []string) {
	keepsNodes, keepsServices := slices.Contains(keep, KeepNodes), slices.Contains(keep, KeepServices)
	p.learn("cluster", false, string(capture.ClusterName()))
	if used := capture.EffectiveMetadata(); used.Nodes != nil {
		for node := range used.Nodes.All() {
			if address, err := url.Parse(string(node.Address)); err == nil {
				p.learnHost(keepsNodes, address.Hostname())
			}
			p.learn("node", keepsNodes, string(node.Name))
		}
	}
	for _, service := range capture.Registry.Services() {
		p.learn("service", keepsServices, string(service.Name))
		for _, deployment := range service.Deployments {
			for _, handler := range deployment.Handlers {
				p.learn("handler", keepsServices, string(handler))
			}
		}
	}
}

// learn records the kind of a name, and marks the name as kept if isKept is set.
func (p *pseudonymizer) learn(kind string, isKept bool, name string) {
	p.kinds[name] = kind
	if isKept {
		p.kept[name] = true
	}
}
