package structure

import (
	"go/ast"
	"go/types"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// An answer holds ids, states and releases as their types, which print themselves.
func TestAnswersHoldTypes(t *testing.T) {
	answers := regexp.MustCompile(`^(rules|analyze|analyze/(recovery|upgrade)|snapshots/(condition|timeline))$`)
	typed := regexp.MustCompile(`^(nodes?|logs?|loglets?|partitions?|segment|sequencer|leader|roles|liveness|(\w+_)?state|releases?|from|to|rollback_to|running)$`)
	found := 0
	for _, p := range loaded(t) {
		if !answers.MatchString(path(p)) {
			continue
		}
		for _, defined := range p.TypesInfo.Defs {
			name, isType := defined.(*types.TypeName)
			if !isType {
				continue
			}
			structure, _ := name.Type().Underlying().(*types.Struct)
			for i := 0; structure != nil && i < structure.NumFields(); i++ {
				key, _, _ := strings.Cut(reflect.StructTag(structure.Tag(i)).Get("json"), ",")
				if !typed.MatchString(key) {
					continue
				}
				found++
				if field := structure.Field(i); strings.TrimLeft(field.Type().String(), "[]*") == "string" {
					t.Errorf("%v: %s.%s is a text", p.Fset.Position(field.Pos()), name.Name(), field.Name())
				}
			}
		}
	}
	if found < 30 {
		t.Errorf("found %d fields", found)
	}
}

// Ids and releases are parsed where a capture, a saved report or a person says them, and never again.
func TestWhatJudgesParsesNoID(t *testing.T) {
	parses := regexp.MustCompile(`/snapshots/cluster\.Parse(NodeID|GenerationalNodeID|LogletID|Release)$`)
	judges := regexp.MustCompile(`^(rules|analyze|golden|snapshots/(condition|worlds|references|timeline))`)
	ofPeople := regexp.MustCompile(`analyze.(nodes|saved|config.suppress|upgrade.releases)\.go$`)
	found := 0
	for _, p := range loaded(t) {
		for identifier, used := range p.TypesInfo.Uses {
			if function, ok := used.(*types.Func); ok && parses.MatchString(function.FullName()) {
				found++
				if at := p.Fset.Position(identifier.Pos()); judges.MatchString(path(p)) && !ofPeople.MatchString(at.Filename) {
					t.Errorf("%v: %s is for what a capture or a person says", at, function.Name())
				}
			}
		}
	}
	if found < 10 {
		t.Errorf("found %d calls", found)
	}
}

// Package references says who refers to a node, and package cluster what a majority is. Rules and answers ask them.
func TestNobodyKeepsASecondIndexOrCountsMajorities(t *testing.T) {
	majority := regexp.MustCompile(`/ ?2 ?\+ ?1$|\+ ?1\) ?/ ?2$|Nodes\) ?- ?1\) ?/ ?2$`)
	describes := regexp.MustCompile(`analyze.describer\.go$`) // one loglet, member by member
	for _, p := range loaded(t) {
		if path(p) != "rules" && path(p) != "analyze" && path(p) != "analyze/upgrade" && path(p) != "snapshots/timeline" {
			continue
		}
		for _, file := range p.Syntax {
			for node := range ast.Preorder(file) {
				at := p.Fset.Position(node.Pos())
				switch node := node.(type) {
				case *ast.RangeStmt:
					if strings.HasSuffix(strings.ToLower(types.ExprString(node.X)), "placement.nodeset") && !describes.MatchString(at.Filename) {
						t.Errorf("%v: ask package references which nodesets have a node", at)
					}
				case *ast.BinaryExpr:
					if majority.MatchString(types.ExprString(node)) {
						t.Errorf("%v: ask package cluster what a majority is", at)
					}
				}
			}
		}
	}
}
