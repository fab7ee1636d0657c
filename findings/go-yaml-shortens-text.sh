#!/usr/bin/env bash
# goccy/go-yaml: a string field is decoded to a different string.
#
# version    github.com/goccy/go-yaml 1.19.2
# guess      A field of type string receives the characters in the file, with or without quotes, as in yaml.v3.
# behaviour  A scalar that looks like a number is parsed and formatted again. Releases, ids and the names of loglets change without an error.
# output     1.10 becomes 1.1, 1_0 becomes 10, 0012 becomes 10
. "$(dirname "$0")/setup"

read_as=$(run_go github.com/goccy/go-yaml@v1.19.2 <<'END'
package main

import (
	"fmt"

	"github.com/goccy/go-yaml"
)

func main() {
	var file struct{ Release, Loglet, ID, Quoted string }
	err := yaml.Unmarshal([]byte("release: 1.10\nloglet: 1_0\nid: 0012\nquoted: '1.10'\n"), &file)
	fmt.Println(file, err)
}
END
)
expect "the fields" '{1.1 10 10 1.10} <nil>' "$read_as"
