#!/usr/bin/env bash
# go-multierror: after Prefix, errors.Is finds nothing, and the old error has changed.
#
# version    github.com/hashicorp/go-multierror 1.1.1 with errwrap 1.0.0, which it asks for
# guess      Prefix returns a new error with more text, and errors.Is sees through it, as through fmt.Errorf("%w").
# behaviour  errors.Is no longer finds os.ErrNotExist, neither in the result nor in the error that was passed in.
# output     true before, false and false after
. "$(dirname "$0")/setup"

found=$(run_go github.com/hashicorp/go-multierror@v1.1.1 <<'END'
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/hashicorp/go-multierror"
)

func main() {
	missing := multierror.Append(nil, os.ErrNotExist)
	before := errors.Is(missing, os.ErrNotExist)
	prefixed := multierror.Prefix(missing, "nodes.json:")
	fmt.Println(before, errors.Is(prefixed, os.ErrNotExist), errors.Is(missing, os.ErrNotExist))
}
END
)
expect "errors.Is" 'true false false' "$found"
