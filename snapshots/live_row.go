package snapshots

import (
	"math"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// cells are the values of one row. A column that is missing or null has the zero value. A wrong value is one of the problems.
type cells struct {
	row
	text.Row
}

func (c *cells) has(column string) bool { return !c.Cell(column).IsNull() }

func (c *cells) problem(reason string) { c.Problems = append(c.Problems, reason) }

// version is that of the metadata which the row repeats. Older releases have one name for the column in all tables.
func (c *cells) version(column string) cluster.Version {
	if !c.has(column) {
		column = "metadata_ver"
	}
	return text.Uint[cluster.Version](c.Cell(column))
}

// words are the texts of a list.
func (c *cells) words(column string) (list []string) {
	c.Cell(column).ForEach(func(_, word gjson.Result) bool {
		if word.Type == gjson.String {
			list = append(list, text.Kept(text.Shorten(word.Str, 80)).String())
		}
		return len(list) < 100
	})
	return list
}

// time is the zero time where there is none.
func (c *cells) time(column string) (at time.Time) {
	if written := c.Cell(column).Str; written != "" {
		at, _ = time.Parse(time.RFC3339Nano, written)
	}
	return at
}

// partition is the partition that the row is about.
func (c *cells) partition() (cluster.PartitionID, bool) {
	id, ok := c.Cell("partition_id").UpTo(math.MaxUint16)
	return cluster.PartitionID(id), ok
}

// node is the node that the row is about. The id with the generation says more, and is left out of some rows.
func (c *cells) node() (node cluster.GenerationalNodeID, ok bool) {
	if node, ok := generationalNodeID(c.Cell("gen_node_id")); ok {
		return node, true
	}
	plain := c.Cell("plain_node_id")
	id, err := cluster.ParseNodeID(plain.Str)
	if err != nil {
		plain.Invalid("a node id")
	}
	return cluster.GenerationalNodeID{ID: id}, err == nil
}
