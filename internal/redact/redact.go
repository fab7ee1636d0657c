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
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A Capture is a redacted capture that can be shared.
type Capture struct {
	// Files are sorted by name.
	Files []load.File
	// OmittedFields counts the fields that were dropped because the allowlist lacks them. Stores
	// counts the databases that were replaced by their documents.
	OmittedFields, Stores int
	// HasSameSteps is false if the report on the redacted capture advises other actions.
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
	capture, err := load.Read(original)
	if err != nil {
		return nil, err
	}
	files, stores, err := load.Extract(original)
	if err != nil {
		return nil, err
	}
	named := original.NamedFiles()
	notice := func(namedFiles []string) load.File { return original.RedactionNotice(producer, namedFiles) }
	redactor := &rewriter{pseudonymizer: newPseudonymizer(), notice: notice, namedFiles: named}
	redacted := &Capture{Stores: stores, Originals: redactor.originals}
	if redacted.Files, err = redactor.redactCapture(capture, files, keep); err != nil {
		return nil, err
	}
	redacted.OmittedFields = redactor.omittedFields

	// verifySameReport explains the second copy.
	twin := &rewriter{pseudonymizer: redactor.inOrder(), notice: notice, namedFiles: named}
	twinFiles, err := twin.redactCapture(capture, files, keep)
	if err != nil {
		return nil, err
	}
	if redacted.HasSameSteps, err = twin.verifySameReport(capture, twinFiles, redacted.Files); err != nil {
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

// IsRedacted reports whether path is a capture that this package has written.
func IsRedacted(path string) bool {
	found, err := load.Loader{}.FindOne(path)
	return err == nil && slices.Contains(found.Files, load.RedactionNoticeFile)
}

// learnNames records the kind of each cluster, node, host, service and handler name in capture, and
// marks the names of the kinds in keep as kept.
func (p *pseudonymizer) learnNames(capture *evidence.Capture, keep []string) {
	record := func(kind, keepKind string, names ...string) {
		for _, name := range names {
			p.kinds[name] = kind
			if slices.Contains(keep, keepKind) {
				p.kept[name] = true
			}
		}
	}
	record("cluster", "", string(capture.ClusterName()))
	if used := capture.EffectiveMetadata(); used.Nodes != nil {
		for node := range used.Nodes.All() {
			if address, err := url.Parse(string(node.Address)); err == nil {
				record("host", KeepNodes, address.Hostname())
			}
			record("node", KeepNodes, string(node.Name))
		}
	}
	for _, service := range capture.Registry.Services() {
		record("service", KeepServices, string(service.Name))
		for _, deployment := range service.Deployments {
			for _, handler := range deployment.Handlers {
				record("handler", KeepServices, string(handler))
			}
		}
	}
}
