package evidence

import (
	"bytes"
	"errors"
	"path"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// A detector returns the decoder for f if the file has positive evidence of the detector's format,
// and otherwise nil. It has no access to the snapshot, so earlier files cannot influence it.
type detector func(f *inputFile) decoder

// A decoder adds the contents of one file to the snapshot of r.
type decoder func(r *Reader)

// inputFormats lists the formats of files. The first that is detected applies, so a format precedes
// those whose evidence it may contain: a terminal session can show a compose file, and a compose
// file can set environment variables.
var inputFormats = []detector{
	detectCaptureRecord,
	detectServerLog,
	detectJSONListing,
	detectServerConfig,
	detectTranscript,
	detectCompactEncodingError,
	detectVariableNames,
	detectListing,
	detectDeployment,
	detectEnvironment,
}

// detectFormat returns the decoder for f. JSON is the default, because it is recognized while it is
// streamed. That decoder also reports a file in which it recognizes nothing.
func detectFormat(f *inputFile) decoder {
	if f.key == "" {
		for _, detect := range inputFormats {
			if decode := detect(f); decode != nil {
				return decode
			}
		}
	}
	return func(r *Reader) {
		r.readJSON(f)
		r.reportUnrecognized(f)
	}
}

// rejectFile returns a decoder that records why f, whose format is known, cannot be read.
func rejectFile(f *inputFile, reason string) decoder {
	return func(r *Reader) { r.addFileGap(f, reason) }
}

// textDecoder returns a decoder for a text format that calls add, and records a truncated file.
func textDecoder(f *inputFile, add decoder) decoder {
	return func(r *Reader) {
		add(r)
		if f.isTruncatedText() {
			r.addFileGap(f, "truncated in its last line")
		}
	}
}

// detectCaptureRecord detects the file in which the capture script records its requests.
func detectCaptureRecord(f *inputFile) decoder {
	if f.Size > maxAuxiliaryFileSize || !isCaptureRecord(f.scanner.Lookahead(shortSniffSize)) {
		return nil
	}
	whole := f.content(maxAuxiliaryFileSize)
	m, observations := parseCaptureRecord(f.Source, whole)
	if m == nil && path.Base(string(f.Name)) == "capture.json" && !gjson.ValidBytes(whole) {
		return rejectFile(f, reasonNotJSON)
	} else if m == nil {
		return nil
	}
	return func(r *Reader) {
		f.addContent(contentCaptureRecord)
		r.capture.Record = m
		r.capture.Observations = append(r.capture.Observations, observations...)
		r.capture.Gaps = append(r.capture.Gaps, m.gaps(f.Name)...)
	}
}

// detectServerLog detects the log of a Restate server. restatectl logs in the same format, so the
// file may also have its output.
func detectServerLog(f *inputFile) decoder {
	name := string(f.Name)
	if f.isCapturedOutput() ||
		!serverlog.IsLog(f.scanner.Lookahead(shortSniffSize)) && (path.Ext(name) != ".log" || !serverlog.HasLog(f.Source)) {
		return nil
	}
	return func(r *Reader) {
		f.addContent(contentServerLog)
		logs, err := serverlog.Read(f.Source)
		r.capture.ServerLogs = append(r.capture.ServerLogs, logs...)
		if err != nil {
			r.addFileGap(f, text.UnwrapPathError(err).Error())
		} else if (f.named || documents.IsDocumentFileName(name)) && f.Size <= maxTextSize {
			r.readTranscript(f, searchText(f, 0))
		}
	}
}

// detectJSONListing detects a listing of the snapshot repository in JSON.
func detectJSONListing(f *inputFile) decoder {
	if !repository.IsJSONListing(repository.ListingHead(f.scanner.Lookahead)) || nextIsDump(f.scanner) {
		return nil
	}
	return func(r *Reader) {
		d, err := r.capture.ensureRepository().ReadJSONListing(f.scanner, f.Source)
		f.addContent(snapshots.Content(d.Kind))
		r.capture.Documents = append(r.capture.Documents, d)
		if err != nil {
			r.metadata.AddGap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: err.Error()})
		}
	}
}

// detectServerConfig detects the TOML configuration of a server.
func detectServerConfig(f *inputFile) decoder {
	whole := f.smallText()
	config := serverconfig.ParseFile(f.Source, whole)
	if config == nil {
		return nil
	}
	return textDecoder(f, func(r *Reader) {
		f.addContent(contentServerConfig)
		// a URL may contain a password
		f.HasSecrets = documents.IsSecretName(string(whole)) || bytes.Contains(whole, []byte("@"))
		r.capture.Configs = append(r.capture.Configs, config)
	})
}

// detectTranscript detects text that has documents, query results or tables of restatectl.
func detectTranscript(f *inputFile) decoder {
	// A query result that came through a terminal starts like JSON, but has its summary inside.
	if !f.mayBeText() && !(f.named && bytes.Contains(f.Head(documents.SniffSize), []byte(pasted.QuerySummary))) {
		return nil
	}
	t := searchText(f, 0)
	if !t.hasEvidence() {
		return nil
	}
	return textDecoder(f, func(r *Reader) {
		r.readTranscript(f, t)
		r.reportUnrecognized(f)
	})
}

// detectCompactEncodingError detects restatectl's error message for a schema registry that it
// cannot decode.
func detectCompactEncodingError(f *inputFile) decoder {
	if f.Size > shortSniffSize || !bytes.Contains(f.smallText(), []byte(compactEncodingError)) {
		return nil
	}
	return textDecoder(f, func(r *Reader) {
		const kind = documents.SchemaRegistry
		r.metadata.AddGap(documents.Gap{Key: string(kind), Kind: kind, Source: f.Name, Reason: reasonCompactEncoding, CompactEncoding: true})
	})
}

// detectVariableNames detects a list of the names of a server's environment variables.
func detectVariableNames(f *inputFile) decoder {
	names := serverconfig.ParseVariableNames(f.smallText())
	if names == nil {
		return nil
	}
	return textDecoder(f, func(r *Reader) {
		f.addContent(contentVariables)
		r.capture.EnvOverrides = append(r.capture.EnvOverrides, names...)
	})
}

// detectListing detects a text listing of data directories, of the snapshot repository, or of both.
func detectListing(f *inputFile) decoder {
	if !f.mayBeText() {
		return nil
	}
	listing := disks.ReadListing(f.Source, f.smallText())
	if listing == nil && !repository.IsListing(repository.ListingHead(f.scanner.Lookahead)) {
		return nil
	}
	return textDecoder(f, func(r *Reader) {
		s := r.capture
		if listing != nil {
			f.addContent(contentDataDirListing)
			s.Listings = append(s.Listings, listing)
		}
		if d, ok := repository.ReadListing(f.scanner, f.Source, s.ensureRepository); ok {
			f.addContent(snapshots.Content(d.Kind))
			s.Documents, f.isRepositoryListing = append(s.Documents, d), true
			if !d.Complete {
				r.metadata.AddGap(documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: "a part of the listing cannot be read"})
			}
		}
	})
}

// detectDeployment detects a compose file, Kubernetes manifests, or input for the Helm chart.
func detectDeployment(f *inputFile) decoder {
	if f.Size > maxAuxiliaryFileSize || !f.named && !hasConfigExtension(string(f.Name)) {
		return nil
	}
	whole, isJSON := f.content(maxAuxiliaryFileSize), f.isJSON()
	if isJSON && !bytes.Contains(whole, []byte("image")) && !bytes.Contains(whole, []byte("apiVersion")) {
		return nil // spares documents the YAML parser
	}
	servers, err := serverconfig.ParseManifest(f.Source, whole)
	if err != nil && f.named && !isJSON && !errors.Is(err, serverconfig.ErrNotManifest) {
		return rejectFile(f, err.Error())
	} else if errors.Is(err, serverconfig.ErrNotRendered) && !isJSON {
		return func(r *Reader) { r.metadata.AddGap(documents.SkippedInput(f.Name, err.Error())) }
	} else if err != nil || isJSON && len(servers) == 0 {
		return nil
	}
	return func(r *Reader) {
		f.addContent(contentDeployment)
		r.capture.DeploymentFiles = append(r.capture.DeploymentFiles, f.Source)
		r.capture.Configs = append(r.capture.Configs, servers...)
	}
}

// detectEnvironment detects the assignments of a server's environment variables in an env file, a
// systemd unit or a script. Assignments in a terminal session do not configure a server.
func detectEnvironment(f *inputFile) decoder {
	if !f.mounted && (!f.named || f.isJSON()) || f.Size > maxAuxiliaryFileSize {
		return nil
	}
	whole := f.content(maxAuxiliaryFileSize)
	servers := serverconfig.ParseEnvironment(f.Source, whole, f.mounted)
	if len(servers) == 0 || !f.mounted && pasted.HasPrompt(whole) {
		return nil
	}
	return func(r *Reader) {
		f.addContent(contentVariables)
		f.HasSecrets = true
		r.capture.Configs = append(r.capture.Configs, servers...)
	}
}

// reportUnrecognized records a gap if nothing was recognized in f, although something was expected.
func (r *Reader) reportUnrecognized(f *inputFile) {
	name := string(f.Name)
	isDocument, hasJSON := f.key != "" || documents.IsDocumentFileName(name), f.hasOtherJSON || f.hasEmptyArray
	switch {
	case len(f.contents) > 0 || f.hasGap:
	case f.hasNull:
		f.addContent(contentEmptyResult)
		gap := f.newGap(documents.ReasonKeyNotFound)
		gap.KeyNotFound = true
		r.metadata.AddGap(gap)
	case f.rejection != nil:
		r.metadata.AddGap(*f.rejection)
	case !f.named && f.key == "" && (!f.expected || hasJSON) && resemblance(f.Source) != "":
		r.metadata.AddGap(documents.SkippedInput(f.Name, resemblance(f.Source)))
	case !f.expected, f.Size == 0 && path.Ext(name) == ".toml":
	case f.Size == 0:
		gap := f.newGap("empty")
		gap.Empty = true
		r.metadata.AddGap(gap)
	case !hasJSON:
		r.addFileGap(f, explainUnrecognizedFile(f))
	case isDocument || f.named && f.hasOtherJSON:
		r.addFileGap(f, documents.ReasonNotDocument)
	case f.shouldHaveRows():
		r.addFileGap(f, "not restatectl output")
	case !f.hasOtherJSON:
		f.addContent(contentEmptyResult)
	}
}

// compactEncodingError is the error that restatectl 1.7 and older print for a schema registry in
// the compact encoding of Restate 1.8. No other document uses that encoding.
const compactEncodingError = "unknown discriminant '8'"

const reasonCompactEncoding = "this restatectl cannot read the encoding of Restate 1.8: use restatectl 1.8, or add a data directory"
