#!/usr/bin/env bash
# restate-server: Prometheus' own library cannot read the metrics.
#
# version    restate-server 1.8.1 with github.com/prometheus/common 0.74.0
# guess      What a Prometheus server can scrape, other tools for its text format can read.
# behaviour  The metrics of RocksDB have a TYPE line for each database of the node. The format allows one for each name. Prometheus accepts
#            this, but the parser of its Go library fails, and so do tools such as prom2json.
# output     text format parsing error in line 884: second TYPE line for metric name "restate_rocksdb_…"
. "$(dirname "$0")/setup"
restate
start

curl --silent --output metrics.txt "${RESTATECTL_ADDRESS}metrics"
parsed=$(run_go github.com/prometheus/common/expfmt@v0.74.0 <<'END'
package main

import (
	"fmt"
	"os"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

func main() {
	metrics, err := os.Open("metrics.txt")
	if err == nil {
		parser := expfmt.NewTextParser(model.UTF8Validation)
		_, err = parser.TextToMetricFamilies(metrics)
	}
	fmt.Println(err)
}
END
)
expect "the parser" 'second TYPE line for metric name "restate_rocksdb_' "$(grep -o 'second TYPE line for metric name "restate_rocksdb_' <<<"$parsed")"
