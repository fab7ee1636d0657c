package snapshots

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// cells are the values of one row. A column that is missing or null has the zero value. A wrong value is one of the problems.
type cells struct {
	row
	columns []column
	// same is true if the row before had the same columns, as most have.
	same     bool
	problems []string
}

type column struct {
	name  string
	value gjson.Result
}

// read takes over the columns of a row, the first one of each name.
func (c *cells) read(raw gjson.Result) {
	before := c.columns
	c.columns, c.problems = c.columns[:0], nil
	c.same = true
	raw.ForEach(func(name, value gjson.Result) bool {
		c.same = c.same && len(c.columns) < len(before) && before[len(c.columns)].name == name.Str
		c.columns = append(c.columns, column{name.Str, value})
		return len(c.columns) < 1000
	})
	c.same = c.same && len(c.columns) == len(before)
}

func (c *cells) has(name string) bool { return c.cell(name).Type != gjson.Null }

func (c *cells) cell(name string) gjson.Result {
	for i := range c.columns {
		if c.columns[i].name == name {
			return c.columns[i].value
		}
	}
	return gjson.Result{}
}

func (c *cells) problem(reason string) { c.problems = append(c.problems, reason) }

func (c *cells) wrong(name string, value gjson.Result) { c.problem(name + " is " + text.Shown(value)) }

// uint is an exact integer; rounded ones are problems.
func (c *cells) uint(name string, most uint64) uint64 {
	value := c.cell(name)
	n, rounded, ok := text.ParseUint(value)
	if value.Type != gjson.Null && (!ok || rounded || n > most) {
		c.wrong(name, value)
		return 0
	}
	return n
}

func (c *cells) lsn(name string) cluster.LSN { return cluster.LSN(c.uint(name, math.MaxUint64)) }

func (c *cells) offsetOf(name string) LogletOffset { return LogletOffset(c.uint(name, math.MaxUint32)) }

// version is the first one of the columns that the row has.
func (c *cells) version(names ...string) cluster.Version {
	for _, name := range names {
		if c.has(name) {
			return cluster.Version(c.uint(name, math.MaxUint32))
		}
	}
	return 0
}

func (c *cells) bool(name string) bool {
	value := c.cell(name)
	if value.Type != gjson.Null && !value.IsBool() {
		c.wrong(name, value)
	}
	return value.Bool()
}

// word is a short text in lower case, such as a state.
func (c *cells) word(name string) string {
	value := c.cell(name)
	if value.Type != gjson.Null && value.Type != gjson.String {
		c.wrong(name, value)
	}
	return text.Untrusted(strings.ToLower(strings.Clone(text.Shorten(value.Str, 64)))).String()
}

// words are the texts of a list.
func (c *cells) words(name string) (list []string) {
	c.cell(name).ForEach(func(_, word gjson.Result) bool {
		if word.Type == gjson.String {
			list = append(list, text.Untrusted(strings.Clone(text.Shorten(word.Str, 80))).String())
		}
		return len(list) < 100
	})
	return list
}

// text is a text of any kind, shortened.
func (c *cells) text(name string) string { return strings.Clone(text.Shorten(c.cell(name).Str, 1024)) }

// time is the zero time where there is none.
func (c *cells) time(name string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, c.cell(name).Str)
	return at
}

// partition is the partition that the row is about.
func (c *cells) partition() (cluster.PartitionID, bool) {
	id := c.uint("partition_id", math.MaxUint16)
	return cluster.PartitionID(id), id > 0 || c.cell("partition_id").Raw == "0"
}

// node is the node that the row is about. The id with the generation says more, and is left out of some rows.
func (c *cells) node() (node cluster.GenerationalNodeID, ok bool) {
	node = c.generational("gen_node_id")
	if node.ID > 0 {
		return node, true
	}
	value := c.cell("plain_node_id")
	id, err := cluster.ParseNodeID(value.Str)
	if err != nil {
		c.wrong("plain_node_id", value)
	}
	return cluster.GenerationalNodeID{ID: id}, err == nil
}

func (c *cells) generational(name string) cluster.GenerationalNodeID {
	value := c.cell(name)
	if value.Type == gjson.Null {
		return cluster.GenerationalNodeID{}
	}
	id, err := cluster.ParseGenerationalNodeID(value.Str)
	if err != nil {
		c.wrong(name, value)
	}
	return id
}

// epoch reads a number, or a text such as "e2": tables differ.
func (c *cells) epoch(name string) cluster.LeaderEpoch {
	value := c.cell(name)
	if value.Type != gjson.String {
		return cluster.LeaderEpoch(c.uint(name, math.MaxUint64))
	}
	n, err := strconv.ParseUint(strings.TrimPrefix(value.Str, "e"), 10, 64)
	if err != nil {
		c.wrong(name, value)
	}
	return cluster.LeaderEpoch(n)
}
