#!/usr/bin/env bash
# gjson: a query for a large integer finds another one.
#
# version    github.com/tidwall/gjson 1.20.1
# guess      Integers are exact up to 64 bits: Uint() says so.
# behaviour  Uint() is exact, but #(key==value) compares as floating point. Asked for the partition that ends at 9223372036854775807,
#            it finds the one that ends one later.
# output     left instead of right
. "$(dirname "$0")/setup"

found=$(run_go github.com/tidwall/gjson@v1.20.1 <<'END'
package main

import (
	"fmt"

	"github.com/tidwall/gjson"
)

func main() {
	rows := `[{"end": 9223372036854775808, "is": "left"}, {"end": 9223372036854775807, "is": "right"}]`
	fmt.Println(gjson.Get(rows, "0.end").Uint(), gjson.Get(rows, "#(end==9223372036854775807).is"))
}
END
)
expect "the query" '9223372036854775808 left' "$found"
