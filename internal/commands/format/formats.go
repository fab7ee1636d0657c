package format

import (
	"errors"
	"slices"

	"restate-lint/analyze/diagnosis"
)

// Formats returns all output formats. The first, text, is the default.
func Formats() []Format {
	return []Format{
		textFormat, jsonFormat, ndjsonFormat, sarifFormat, junitFormat, githubFormat, gitlabFormat, lineFormat,
		prometheusFormat, markdownFormat, htmlFormat,
	}
}

// AnswerFormats returns the formats that can write a page.Answer.
func AnswerFormats() []Format {
	return slices.DeleteFunc(Formats(), func(f Format) bool { return f.WriteAnswer == nil })
}

// Prepare completes result for printing in the given formats. It resolves
// positions to lines. If a format needs them, it also computes the cluster layout and hashes the
// documents. It returns the errors of reading the sources; result is printable regardless.
func Prepare(result *diagnosis.Result, formats ...Format) error {
	err := result.ResolvePositions()
	if slices.ContainsFunc(formats, func(f Format) bool { return f.needsLayout }) {
		result.FillLayout()
	}
	if slices.ContainsFunc(formats, func(f Format) bool { return f.needsHashes }) {
		err = errors.Join(err, result.HashSources())
	}
	return err
}
