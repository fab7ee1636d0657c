// Package sorted searches and deduplicates the sorted slices in which the readers keep their rows.
package sorted
