// Package defaults has the default settings of each measured Restate release. Golden files omit
// the settings that have their default, so their comparison needs this table.
package defaults
