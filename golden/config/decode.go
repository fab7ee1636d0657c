package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"restate-lint/analyze/format"
	"restate-lint/golden/safefile"
	"restate-lint/snapshots/text"
)

// Limits on a configuration file. The YAML parser takes time quadratic in the nesting depth and in
// the number of keys.
const (
	maxFileBytes         = 64 << 10
	maxFlowDepth         = 16 // nesting depth of brackets and braces
	maxIndicatorsPerLine = 64 // YAML indicators "- ", "? " and ": " per line
	maxReportedProblems  = 20 // problems listed in one error
)

// A Problem is a mistake in a configuration file, with its source position.
type Problem struct {
	File string
	Position
	Message string
}

// A Position is a 1-based line and column, counted in characters. The zero value refers to the
// whole file.
type Position struct{ Line, Column int }

// Error returns "file:line:column: message", with control characters escaped. The position is
// omitted if it is zero.
func (p *Problem) Error() string {
	place := ""
	if p.Line > 0 {
		place = fmt.Sprintf(":%d:%d", p.Line, p.Column)
	}
	return format.Clean(text.Untrusted(p.File).String() + place + ": " + p.Message)
}

func newDecodeProblem(file string, err error) *Problem {
	p := &Problem{File: file, Message: err.Error()}
	if yamlErr, ok := errors.AsType[yaml.Error](err); ok {
		p.Position, p.Message = positionOf(yamlErr.GetToken()), yamlErr.GetMessage()
	}
	if typeErr, ok := errors.AsType[*yaml.TypeError](err); ok {
		p.Message = fmt.Sprintf("a value of type %v is expected here", typeErr.DstType.Kind())
	}
	return p
}

// decode strictly decodes the single YAML document in text, after checking the size and nesting
// limits.
func decode(text []byte, into any) (err error) {
	if len(text) > maxFileBytes {
		return fmt.Errorf("is larger than %d KiB", maxFileBytes>>10)
	}
	if !utf8.Valid(text) {
		return errors.New("is not UTF-8")
	}
	if line := safefile.FindConflictMarker(text); line > 0 {
		return fmt.Errorf("line %d: %w", line, safefile.ErrConflict)
	}
	defer func() {
		if recover() != nil {
			err = errors.New("cannot be read as YAML")
		}
	}()
	// the YAML parser miscounts lines that end in CRLF
	text = bytes.ReplaceAll(safefile.TrimBOM(text), []byte("\r\n"), []byte("\n"))
	if err := checkTokenLimits(lexer.Tokenize(string(text))); err != nil {
		return err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text), yaml.Strict())
	if err := decoder.Decode(into); errors.Is(err, io.EOF) {
		return errors.New("is empty")
	} else if err != nil {
		return err
	}
	var another any
	if !errors.Is(decoder.Decode(&another), io.EOF) && another != nil {
		return errors.New("has a second document; only one is allowed")
	}
	return nil
}

// checkTokenLimits rejects nesting that would be slow to parse. It also rejects YAML aliases, which
// are usually unquoted patterns that start with "*".
func checkTokenLimits(tokens token.Tokens) error {
	var depth, line, indicators int
	for _, t := range tokens {
		if t.Position.Line != line {
			line, indicators = t.Position.Line, 0
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			depth++
		case token.SequenceEndType, token.MappingEndType:
			depth--
		case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType:
			indicators++
		case token.AliasType:
			return &yaml.SyntaxError{Message: "put a text that starts with * into quotes; aliases are not supported", Token: t}
		}
		if depth > maxFlowDepth || indicators > maxIndicatorsPerLine {
			return &yaml.SyntaxError{Message: "is nested too deeply", Token: t}
		}
	}
	return nil
}

// A Located is a configuration value with its source position. It is zero if the file omits the
// value.
type Located[T any] struct {
	Value T
	Position
}

// UnmarshalYAML decodes the value and records its position.
func (v *Located[T]) UnmarshalYAML(node ast.Node) error {
	start := node.GetToken()
	if mapping, ok := node.(*ast.MappingNode); ok && !mapping.IsFlowStyle && len(mapping.Values) > 0 {
		start = mapping.Values[0].Key.GetToken()
	}
	v.Position = positionOf(start)
	if _, hasUnmarshaler := any(&v.Value).(yaml.NodeUnmarshaler); !hasUnmarshaler {
		node = safefile.NumbersAsStrings(node)
	}
	return yaml.NodeToValue(node, &v.Value, yaml.Strict())
}

func positionOf(t *token.Token) Position {
	if t == nil {
		return Position{}
	}
	return Position{t.Position.Line, t.Position.Column}
}
