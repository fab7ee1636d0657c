package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "memory-above-limit",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		for _, config := range pass.Snapshot.Configs {
			if config.Container == nil || config.Container.Memory == 0 {
				continue
			}
			limit := config.Container.Memory
			rocksdb, given := serverconfig.ParseSize(config.Value(rocksdbMemory))
			if !given && (config.Container.Open || config.Has(rocksdbMemory)) {
				continue
			} else if !given {
				rocksdb = 2 << 30
			}
			sum, parts := rocksdb, []string{serverconfig.FormatSize(rocksdb) + " for RocksDB"}
			names := []string{config.Written(rocksdbMemory)}
			for _, setting := range otherMemory {
				if bytes, given := serverconfig.ParseSize(config.Value(setting)); given {
					sum += min(bytes, 1<<50)
					parts = append(parts, serverconfig.FormatSize(bytes)+" by "+setting)
					names = append(names, config.Written(setting))
				}
			}
			if rocksdb <= limit/10*9 && sum <= limit {
				continue
			}
			f := lint.Finding{
				Subject:  subjectServer(config, rocksdbMemory),
				Title:    fmt.Sprintf("%s may use %s of memory, and its container has %s", serverName(config), serverconfig.FormatSize(sum), serverconfig.FormatSize(limit)),
				Observed: wording.And(parts),
				Expected: "at most three quarters of the limit for RocksDB",
				Why:      "The server is killed when it reaches the limit.",
				At:       config.At(rocksdbMemory),
				Steps:    do("Lower {}, or raise the limit.", wording.And(names)),
			}
			room := min(limit/4*3, limit-min(sum-rocksdb, limit)) >> 20 << 20 // a rounded size must not be above it
			if rocksdb > limit/10*9 && room > limit/4 {
				f.Steps = do("Set {} to {} or less, or raise the limit.", names[0], serverconfig.FormatSize(room))
			}
			pass.Report(f)
		}
	},
})

const rocksdbMemory = "rocksdb-total-memory-size"

// otherMemory are settings with memory that RocksDB does not share.
var otherMemory = []string{"admin.query-engine.memory-size", "worker.invoker.memory-limit", "worker.data-service-memory-limit", "bifrost.record-cache-memory-size"}
