package golden

import (
	"restate-lint/analyze"
	"restate-lint/snapshots/documents"
)

// dropTracingPaths removes the paths from the tracing endpoints in table, as the reader of captures
// does, and returns the former values of those that had one. Golden files from before restate-lint
// 0.17 have these paths, which may contain a token.
func dropTracingPaths(table analyze.FactTable) (urls []string) {
	for entity, facts := range table {
		if entity.Kind != analyze.SettingEntity {
			continue
		}
		for name, value := range facts {
			if endpoint := documents.WithoutTracingPath(entity.Name, value.Text); endpoint != value.Text {
				urls = append(urls, value.Text)
				facts[name] = analyze.FactValue{Text: endpoint}
			}
		}
	}
	return urls
}
