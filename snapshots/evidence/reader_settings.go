package evidence

import (
	"bytes"
	"errors"
	"path"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// detectServerConfig detects the TOML configuration of a server.
func detectServerConfig(file *inputFile) decoder {
	whole := file.smallText()
	config := serverconfig.ParseFile(file.Source, whole)
	if config == nil {
		return nil
	}
	return textDecoder(file, func(r *Reader) {
		// The capture script copies the file that a server reads, so a placeholder in it is a fault.
		if !file.named && !file.mounted && !r.capture.Record.hasCopied(file.Name) &&
			serverconfig.IsValidTemplate(string(file.Name), whole) {
			r.addUnparsedSettings(file, serverconfig.ErrTemplate)
			return
		}
		// a URL may contain a password or a token
		file.HasSecrets = documents.IsSecretName(string(whole)) || bytes.Contains(whole, []byte("@")) ||
			documents.HasTracingEndpoint(string(whole))
		r.addServerConfig(file, config)
	})
}

// addServerConfig adds config, which was read from a TOML file, to the capture. A file that Restate
// cannot parse is a fault of its node, unless the user passed it as an argument.
func (r *Reader) addServerConfig(file *inputFile, config *serverconfig.Server) {
	if file.IsUTF16() {
		config = serverconfig.InUTF16(config)
	}
	file.hasUnparsedSettings = config.SyntaxError != nil
	if file.hasUnparsedSettings && file.named {
		r.addUnparsedSettings(file, config.SyntaxError)
		return
	}
	file.addContent(contentServerConfig)
	r.capture.Configs = append(r.capture.Configs, config)
}

// detectInvalidServerConfig detects a server configuration that is a template, is too large, or is
// not valid TOML. A file that only resembles a configuration, such as a note or a backup, is listed
// as not read.
func detectInvalidServerConfig(file *inputFile) decoder {
	name := string(file.Name)
	if !file.mayBeText() && !file.startsWithMarkup() || documents.IsMarkup(name) || documents.IsSourceCode(name) ||
		file.Size > maxAuxiliaryFileSize && path.Ext(name) != ".toml" {
		return nil
	}
	config, err := serverconfig.ParseInvalidFile(file.Source, file.settingsText())
	if err == nil {
		return nil
	}
	return func(r *Reader) {
		isMeant := path.Ext(name) == ".toml" || file.named || file.mounted || r.capture.Record.hasCopied(file.Name)
		switch {
		case !isMeant && !errors.Is(err, serverconfig.ErrTemplate):
			r.addUnparsedSettings(file, errResemblesConfig)
		case config == nil:
			r.addUnparsedSettings(file, err)
		default:
			r.addServerConfig(file, config)
		}
	}
}

var errResemblesConfig = errors.New("resembles a server configuration, but cannot be parsed: " +
	"if a server reads it, pass it as an argument")

// configMapPattern matches a file that starts like a Kubernetes manifest, and has a ConfigMap.
var configMapPattern = text.LazyRegexp(`\A(?:\s|---|#.*\n)*(?:(?:apiVersion|kind):(?s:.*?))?kind: *["']?ConfigMap`)

// detectManifestWithText detects a manifest of servers that has a ConfigMap. The text of a ConfigMap
// can resemble any other format, as when a runbook quotes restatectl.
func detectManifestWithText(file *inputFile) decoder {
	mayBeManifest := file.named || documents.IsYAML(string(file.Name))
	if !mayBeManifest || !configMapPattern().Match(file.smallText()) {
		return nil
	}
	servers, err := serverconfig.ParseManifest(file.Source, file.whole)
	if len(servers) == 0 {
		return nil
	}
	return manifestDecoder(file, servers, err)
}

// detectDeployment detects a compose file, Kubernetes manifests, or input for the Helm chart.
func detectDeployment(file *inputFile) decoder {
	name := string(file.Name)
	isJSON := file.isJSON() && !file.startsWithMarkup()
	head := file.scanner.Lookahead(documents.SniffSize)
	mayBeManifest := file.named || mayHaveSettings(name, head)
	mayBeTemplate := documents.IsYAML(strings.TrimSuffix(name, path.Ext(name))) // such as compose.yaml.j2
	if !mayBeManifest && !mayBeTemplate ||
		file.Size > maxAuxiliaryFileSize && (isJSON || !documents.IsYAML(name)) && !(isJSON && hasManifestKeys(head)) {
		return nil
	}
	whole := file.settingsText()
	if file.isJSON() && !bytes.Contains(whole, []byte("image")) && !bytes.Contains(whole, []byte("apiVersion")) {
		return nil // spares documents the YAML parser
	}
	servers, err := serverconfig.ParseManifest(file.Source, whole)
	isTemplate := errors.Is(err, serverconfig.ErrTemplate)
	_, isSyntax := errors.AsType[*serverconfig.SyntaxError](err)
	isBrokenObject := (isSyntax || isTemplate || errors.Is(err, errors.ErrUnsupported)) && hasManifestKeys(head)
	if errors.Is(err, serverconfig.ErrNotManifest) || isJSON && len(servers) == 0 && !isBrokenObject ||
		!mayBeManifest && !isTemplate {
		return nil
	}
	return manifestDecoder(file, servers, err)
}

// mayHaveSettings reports whether a file that was found in a folder may be a server configuration
// or a manifest. name is its name, and head its first bytes.
func mayHaveSettings(name string, head []byte) bool {
	return hasConfigExtension(name) || path.Ext(name) == ".json" && !documents.IsInputFileName(name) && hasManifestKeys(head)
}

// hasManifestKeys reports whether the JSON that starts with head resembles a Kubernetes object or a
// compose file.
func hasManifestKeys(head []byte) bool {
	head = head[:min(len(head), documents.SniffSize)]
	has := func(key, path string) bool {
		return bytes.Contains(head, []byte(key)) && gjson.GetBytes(head, path).Exists()
	}
	return has(`"apiVersion"`, "apiVersion") || has(`"image"`, "services.*.image")
}

// manifestDecoder returns the decoder for the results of serverconfig.ParseManifest. It returns nil
// for a file of another program that cannot be parsed, unless the user passed it as an argument.
func manifestDecoder(file *inputFile, servers []*serverconfig.Server, err error) decoder {
	switch {
	case err == nil:
		return func(r *Reader) {
			file.addContent(contentDeployment)
			r.capture.DeploymentFiles = append(r.capture.DeploymentFiles, file.Source)
			r.capture.Configs = append(r.capture.Configs, servers...)
		}
	case errors.Is(err, serverconfig.ErrNotRendered) && !file.named:
		return func(r *Reader) { r.metadata.AddGap(documents.SkippedInput(file.Name, err.Error())) }
	case file.named, serverconfig.MayConfigureServer(file.Head(MaxTextSize)),
		errors.Is(err, serverconfig.ErrTemplate) && bytes.Contains(bytes.ToLower(file.whole), []byte("restate")):
		return func(r *Reader) { r.addUnparsedSettings(file, err) }
	}
	return nil
}

// settingsText returns the content of a configuration or a manifest. Of a file that is too large, it
// returns just enough to exceed the limit.
func (f *inputFile) settingsText() []byte {
	if f.Size > maxAuxiliaryFileSize {
		return f.Head(maxAuxiliaryFileSize + 1)
	}
	return f.content(maxAuxiliaryFileSize)
}

// addUnparsedSettings records the gap for a server configuration or a manifest that cannot be used
// because of err. A file without a mistake and within the limits, such as a template, is only skipped,
// unless the user passed it as an argument.
func (r *Reader) addUnparsedSettings(file *inputFile, err error) {
	file.hasUnparsedSettings = true
	gap := documents.Gap{Source: file.Name, Reason: err.Error(), Cause: documents.CauseOf(err)}
	if syntax, ok := errors.AsType[*serverconfig.SyntaxError](err); ok {
		file.HasSecrets = true
		gap.Pos, gap.Reason = new(file.Pos(syntax.Offset, "")), syntax.Problem
	} else if !errors.Is(err, errors.ErrUnsupported) && !file.named {
		gap.Cause = documents.Skipped
	}
	r.metadata.AddGap(gap)
}
