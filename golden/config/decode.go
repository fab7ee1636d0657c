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

// What a file may have at most. The parser takes time that grows with the square of the depth, and of the number of keys.
const (
	mostBytes    = 64 << 10
	mostOpen     = 16 // brackets and braces that are open at one place
	mostOnALine  = 64 // "- ", "? " and ": " on one line
	mostProblems = 20 // that are listed
)

// A Problem is something that is wrong at one place of a file.
type Problem struct {
	File string
	Position
	Message string
}

// A Position starts at 1; columns count characters. It is zero for a file as a whole.
type Position struct{ Line, Column int }

func (p *Problem) Error() string {
	place := ""
	if p.Line > 0 {
		place = fmt.Sprintf(":%d:%d", p.Line, p.Column)
	}
	return format.Clean(text.Untrusted(p.File).String() + place + ": " + p.Message)
}

func problemOf(file string, err error) *Problem {
	p := &Problem{File: file, Message: err.Error()}
	if at, ok := errors.AsType[yaml.Error](err); ok {
		p.Position, p.Message = positionOf(at.GetToken()), at.GetMessage()
	}
	if of, ok := errors.AsType[*yaml.TypeError](err); ok {
		p.Message = fmt.Sprintf("a value of type %v is expected here", of.DstType.Kind())
	}
	return p
}

// decode reads the one document of a file, strictly.
func decode(text []byte, into any) (err error) {
	if len(text) > mostBytes {
		return fmt.Errorf("is larger than %d KiB", mostBytes>>10)
	}
	if !utf8.Valid(text) {
		return errors.New("is not UTF-8")
	}
	if line := safefile.ConflictLine(text); line > 0 {
		return fmt.Errorf("line %d: %w", line, safefile.ErrConflict)
	}
	defer func() {
		if recover() != nil {
			err = errors.New("cannot be read as YAML")
		}
	}()
	text = bytes.ReplaceAll(safefile.Plain(text), []byte("\r\n"), []byte("\n")) // the parser miscounts such lines
	if err := bounded(lexer.Tokenize(string(text))); err != nil {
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

// bounded refuses what would take long to parse, and aliases: mostly they are patterns that lack quotes.
func bounded(tokens token.Tokens) error {
	var open, line, onLine int
	for _, t := range tokens {
		if t.Position.Line != line {
			line, onLine = t.Position.Line, 0
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			open++
		case token.SequenceEndType, token.MappingEndType:
			open--
		case token.SequenceEntryType, token.MappingKeyType, token.MappingValueType:
			onLine++
		case token.AliasType:
			return &yaml.SyntaxError{Message: "put a text that starts with * into quotes; aliases are not supported", Token: t}
		}
		if open > mostOpen || onLine > mostOnALine {
			return &yaml.SyntaxError{Message: "is nested too deeply", Token: t}
		}
	}
	return nil
}

// A Value is something that a file says, and where. It is zero where the file does not say it.
type Value[T any] struct {
	Is T
	Position
}

// UnmarshalYAML reads the value and notes its place.
func (v *Value[T]) UnmarshalYAML(node ast.Node) error {
	at := node.GetToken()
	if mapping, ok := node.(*ast.MappingNode); ok && !mapping.IsFlowStyle && len(mapping.Values) > 0 {
		at = mapping.Values[0].Key.GetToken()
	}
	v.Position = positionOf(at)
	if _, readsItself := any(&v.Is).(yaml.NodeUnmarshaler); !readsItself {
		node = safefile.AsWritten(node)
	}
	return yaml.NodeToValue(node, &v.Is, yaml.Strict())
}

func positionOf(t *token.Token) Position {
	if t == nil {
		return Position{}
	}
	return Position{t.Position.Line, t.Position.Column}
}
