package serverconfig

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// ErrNotRendered means that a file is input for Restate's Helm chart. Only the templates of the
// chart, which change between releases, decide which servers it starts.
var ErrNotRendered = errors.New("input for Restate's Helm chart")

var (
	// chartReferencePattern matches a reference to Restate's Helm chart in a file for Flux, Argo CD or
	// Helmfile.
	chartReferencePattern = text.LazyRegexp(`[\s{,](?:chart|url|repoURL): *\S*restate-helm["']?[\s,}]`)
	configMapPattern      = text.LazyRegexp(`(?m)^kind: *["']?ConfigMap`)
	// objectKeyPattern matches a top-level key of a Kubernetes object or a compose file.
	objectKeyPattern = text.LazyRegexp(`(?m)^(?:apiVersion|kind|services):`)
	// valuesKeyPattern matches a top-level key of the chart's values.
	valuesKeyPattern = text.LazyRegexp(
		`(?m)^(?:(?:replicaCount|nameOverride|nodeName|advertisedAddress):|image:[\s{]*repository:|env:\s*[-\[#])`)
)

// rejectChartInput returns an error that wraps ErrNotRendered if file, the content of source, has
// values for Restate's Helm chart or installs it. Otherwise it returns nil.
func rejectChartInput(source *text.Source, file []byte) error {
	switch {
	case len(file) > maxFileSize || !bytes.Contains(bytes.ToLower(file), []byte("restate")):
		return nil
	case hasOnlyValues(file):
		return fmt.Errorf("%w: %s", ErrNotRendered, RenderAdvice(source.Name))
	case slices.ContainsFunc(bytes.Split(file, documentSeparator), installsChart):
		return fmt.Errorf("%w: save its values in a file, %s", ErrNotRendered, RenderAdvice("VALUES.yaml"))
	}
	return nil
}

// installsChart reports whether a YAML document refers to Restate's chart, other than in the text of
// a ConfigMap.
func installsChart(document []byte) bool {
	return chartReferencePattern().Match(document) && !configMapPattern().Match(document)
}

// RenderAdvice returns a clause with the command that renders Restate's Helm chart with the given
// values file.
func RenderAdvice(values text.Untrusted) string {
	return "run `helm template restate oci://ghcr.io/restatedev/restate-helm --version VERSION --values " +
		wording.ShellQuotePath(values.String()) + " > rendered-$(date +%s).yaml`, and pass the result instead"
}

// IsChartValues reports whether source looks like the values of some Helm chart.
func IsChartValues(source *text.Source) bool { return hasOnlyValues(source.Head(maxFileSize)) }

func hasOnlyValues(file []byte) bool {
	return valuesKeyPattern().Match(file) && !objectKeyPattern().Match(file)
}
