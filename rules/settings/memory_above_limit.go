package settings

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

// MemoryAboveLimit reports that a server may use more memory than its container's limit.
var MemoryAboveLimit = &lint.Rule{
	ID:        "memory-above-limit",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	WithModel: diagnosis.Checks{Run: checkMemoryAboveLimit},
}

func checkMemoryAboveLimit(pass *diagnosis.Pass) {
	for _, config := range pass.Capture.Configs {
		if config.Container != nil && config.Container.MemoryLimit != 0 {
			checkMemoryBudgets(pass, config)
		}
	}
}

// checkMemoryBudgets compares the memory budgets of a server with the limit of its container.
func checkMemoryBudgets(pass *diagnosis.Pass, config *serverconfig.Server) {
	const defaultRocksDBMemory = 2 << 30
	limit := config.Container.MemoryLimit
	rocksdb, given := serverconfig.ParseSize(config.FormatValue(rocksdbMemorySetting))
	if !given {
		if config.Container.HasExternalSettings || config.Has(rocksdbMemorySetting) {
			requireSettings(pass, config, rocksdbMemorySetting)
			pass.MarkUndecided(rocksdbMemorySetting + " is not understood")
			return
		}
		rocksdb = defaultRocksDBMemory
	}
	var minimum uint64
	if releaseForConfig(pass, config).MayHave(cluster.RocksDBMemoryMinimum) {
		minimum = 256 << 20
	}
	rocksdb = max(rocksdb, minimum)
	sum := rocksdb
	parts := []string{serverconfig.FormatSize(rocksdb) + " for RocksDB"}
	names := []string{config.Spelling(rocksdbMemorySetting)}
	for _, setting := range otherMemorySettings {
		if bytes, given := serverconfig.ParseSize(config.FormatValue(setting)); given {
			sum += min(bytes, 1<<50) // so that the sum cannot overflow
			parts = append(parts, serverconfig.FormatSize(bytes)+" for "+setting)
			names = append(names, config.Spelling(setting))
		}
	}
	rocksdbFits := rocksdb <= limit/10*9 // 90%
	if rocksdbFits && sum <= limit {
		pass.RequireKnown(!slices.ContainsFunc(otherMemorySettings, config.Hides), reasonHiddenSettings)
		return
	}
	finding := lint.Finding{
		Subject: serverSubject(config, rocksdbMemorySetting),
		Title: fmt.Sprintf("%s may use %s of memory, but its container is limited to %s", serverName(config),
			serverconfig.FormatSize(sum), serverconfig.FormatSize(limit)),
		Observed: wording.JoinAnd(parts),
		Expected: "at most three quarters of the limit for RocksDB",
		Why:      "The server is killed when it reaches the limit.",
		Pos:      config.Pos(rocksdbMemorySetting),
		Actions: advice.New(actions.EditConfiguration,
			"Lower {}, or raise the container's memory limit.", wording.JoinAnd(names)),
	}
	leftByOthers := limit - min(sum-rocksdb, limit)
	rocksdbBudget := min(limit/4*3, leftByOthers) >> 20 << 20 // rounded down to whole MiB
	switch {
	case limit/4*3 < minimum:
		finding.Actions = advice.New(actions.EditConfiguration,
			"Raise the container's memory limit. Restate gives RocksDB at least {}, even if {} is lower.",
			serverconfig.FormatSize(minimum), names[0])
	case rocksdb == minimum:
		finding.Actions = advice.New(actions.EditConfiguration,
			"Lower {}, or raise the container's memory limit.", wording.JoinAnd(names[1:]))
	case !rocksdbFits && rocksdbBudget > limit/4 && rocksdbBudget >= minimum:
		finding.Actions = advice.New(actions.EditConfiguration,
			"Set {} to {} or less, or raise the container's memory limit.",
			names[0], serverconfig.FormatSize(rocksdbBudget))
	}
	pass.Report(finding)
}

const rocksdbMemorySetting = "rocksdb-total-memory-size"

// otherMemorySettings are the memory budgets that a server uses in addition to RocksDB's.
var otherMemorySettings = []string{"admin.query-engine.memory-size", "worker.invoker.memory-limit",
	"worker.data-service-memory-limit", "bifrost.record-cache-memory-size"}
