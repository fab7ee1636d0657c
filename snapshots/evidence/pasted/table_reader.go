package pasted

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

const (
	// maxColumns limits the columns of a table. restatectl's widest table has about 20.
	maxColumns = 64
	// MaxCellLines limits the lines of all cells of all tables in one text.
	MaxCellLines = 1 << 19
)

// ReadTables returns the tables of restatectl in content, which is the text of source. The search
// starts at the given byte offset. The tables may be plain or have borders, and their cells may be
// wrapped. complete is false if reading stopped early at the limit MaxCellLines.
func ReadTables(source *text.Source, content []byte, from int) (tables []*Table, complete bool) {
	if !mayHaveTable(content[from:]) {
		return nil, true
	}
	reader := &tableReader{source: source, isCounted: make(map[*Table]bool)}
	offset := from
	for line := range bytes.Lines(content[from:]) {
		if reader.cellLines > MaxCellLines {
			reader.markPartial()
			break
		}
		reader.readLine(line, offset)
		offset += len(line)
	}
	endsInRow := reader.grid != nil && !reader.grid.detached && !reader.grid.isFields &&
		!bytes.HasSuffix(content, []byte("\n"))
	// A JSON string, unlike a file, shows where it ends.
	if endsInRow && source == source.Original() {
		reader.markPartial()
	}
	lastLine := content[bytes.LastIndexByte(content, '\n')+1:]
	endsInKey := reader.grid != nil && !reader.grid.interrupted && rowStartPattern().Match(lastLine)
	isOpen := (endsInRow || endsInKey) && !reader.filtered && source == source.Original()
	count := len(reader.tables)
	reader.endTable()
	if len(reader.tables) > count {
		reader.tables[count].IsOpen = isOpen
	}
	for _, t := range reader.tables {
		// Only the last line of `logs describe` tells whether it has shown all segments.
		if t.Command == LogsDescribeExtra && !reader.isCounted[t] {
			t.Partial = true
		}
	}
	return reader.tables, offset == len(content)
}

// mayHaveTable is a fast prefilter that keeps server logs and other long texts from being parsed as
// tables. It reports whether content has a line in capitals, as every table header is, or words
// that `replicated-loglet info` prints.
func mayHaveTable(content []byte) bool {
	for line := range bytes.Lines(content) {
		if len(line) <= maxLineLength && bytes.ContainsAny(line, "NIL") { // of NODE, ID and LOG
			if plain := text.StripColors(line[marginLength(line):]); !bytes.ContainsFunc(plain, unicode.IsLower) {
				return true
			}
		}
	}
	return bytes.Contains(content, []byte(logletIDField)) || bytes.Contains(content, []byte("seem to exist"))
}

// A tableReader reads a text line by line.
type tableReader struct {
	source    *text.Source
	tables    []*Table
	grid      *grid // the current table, or nil
	cellLines int
	splitter  wordSplitter

	nodesVersion uint64 // from the last title of a node list
	filtered     bool   // the last command printed only some rows

	ended     *Table          // the last table, until a command, a row count or another table follows
	isCounted map[*Table]bool // a row count followed the table
}

// A grid is a table whose cells are still split into lines.
type grid struct {
	// rows starts with the header, unless isFields is set. Each row has the same number of cells.
	rows [][]wrappedCell
	// widths are the widths of the columns in terminal columns, as far as they are known.
	widths []int
	// isFields is set for a list of fields: each row has a name and a value.
	isFields bool
	partial  bool

	// bordered is set for the table style "borders". rowEnded is set after a horizontal border.
	bordered, rowEnded bool

	// starts are the terminal columns at which the columns of a plain table start. It is nil if the
	// spaces between the columns were collapsed, as on a web page.
	starts []int
	// blankLines counts the blank lines since the last line of the table, and spacing those after
	// the header, which some programs insert after every line.
	blankLines, spacing int
	// detached is set if other text follows the last line of the table, and interrupted if that
	// text has a command.
	detached, interrupted bool
}

// A wrappedCell holds the non-empty lines of a cell.
type wrappedCell []word

var (
	nodesTitlePattern  = text.LazyRegexp(`^Node [Cc]onfiguration \(?v(\d{1,10})\)?$`)
	missingNodePattern = text.LazyRegexp(`Node (N\d{1,9}) doesn't seem to exist in nodes configuration`)
	rowCountPattern    = text.LazyRegexp(`^(\d{1,9}) rows?\. Query took`)
	shownCountPattern  = text.LazyRegexp(`^(\d{1,9})/(\d{1,9}) segments shown`)
	fieldPattern       = text.LazyRegexp(`^([A-Z][A-Za-z ]{1,20}): `)
	// idPattern matches the id of a node, log, segment or partition, with which rows begin.
	idPattern = text.LazyRegexp(`^N?\d[\d:]*$`)
	// rowStartPattern matches a line that ends before the second cell of a node's row.
	rowStartPattern = text.LazyRegexp(`^(?: +| *N[\d:]* *)$`)
	// elisionPattern matches a line that a person put in place of omitted lines.
	elisionPattern = text.LazyRegexp(`(?i)^[\[(<]?(?:\.\.\.|…|snip)`)
	// filterPattern matches a command that drops rows: a pipe, or a clause of SQL.
	filterPattern = text.LazyRegexp(`\||` + sqlFilter)
	// filteredQueryPattern matches a query that drops rows.
	filteredQueryPattern = text.LazyRegexp(`(?i)\bselect\b.*` + sqlFilter)
	// losslessPipePattern matches a pipe that keeps all rows.
	losslessPipePattern = text.LazyRegexp(`\| *(?:tee|cat|pbcopy|xclip)\b`)
)

// sqlFilter is a regular expression for the words with which a query returns only a part of a
// table.
const sqlFilter = `(?i)\b(?:where|limit|offset|join|having|except|logs_tail_segments)\b`

// FollowsFilteredQuery reports whether a query result was produced by a command that selects only a
// part of a table. The argument is the text between the previous result and this one; the last
// `sql` command in it decides.
func FollowsFilteredQuery(before []byte) bool {
	command := bytes.LastIndex(before, []byte(" sql "))
	if command < 0 {
		return false
	}
	line, _, _ := bytes.Cut(before[command:], []byte("\n"))
	return filteredQueryPattern().Match(line)
}

// readLine reads one line, which starts at the given byte offset.
func (r *tableReader) readLine(line []byte, offset int) {
	if len(line) > maxLineLength {
		if r.grid != nil && !r.grid.detached {
			r.markPartial()
		}
		return
	}
	margin := marginLength(line)
	words, width := r.splitter.split(line[margin:], offset+margin)
	if len(words) == 0 {
		if r.grid != nil {
			r.grid.addBlankLine()
		}
		return
	}
	if !r.readBorderedLine(words) && !r.readField(words) && !r.readPlainLine(words, width) {
		r.readOtherLine(joinWords(words))
	}
}

// readOtherLine reads a line that is not part of a table, but may describe the table before or
// after it.
func (r *tableReader) readOtherLine(line word) {
	followsCommand := r.grid != nil && r.grid.interrupted
	switch title := nodesTitlePattern().FindStringSubmatch(line.text); {
	case title != nil:
		r.endTable()
		r.nodesVersion, _ = strconv.ParseUint(title[1], 10, 64) // ten digits always fit
	case strings.Contains(line.text, "seem to exist"):
		r.readPanic(line)
	case strings.Contains(line.text, "responded directly"):
		// Without the nodes configuration, restatectl lists the nodes at the addresses it was
		// given.
		r.filtered = true
	case strings.Contains(line.text, "restatectl ") || promptPattern().MatchString(line.text):
		r.readCommand(line.text)
	case followsCommand: // its output says nothing about the table
	default:
		r.readFooter(line)
	}
	if r.grid != nil {
		r.grid.detached = true
	}
}

// readCommand reads a command line, which ends the output of the previous command.
func (r *tableReader) readCommand(command string) {
	command = losslessPipePattern().ReplaceAllString(command, "")
	r.filtered = filterPattern().MatchString(command)
	r.ended = nil
	if r.grid != nil {
		r.grid.interrupted = true
	}
}

// readFooter reads a line below a table that may show whether rows are missing.
func (r *tableReader) readFooter(line word) {
	if match := rowCountPattern().FindStringSubmatch(line.text); match != nil {
		r.readRowCount(match[1], func(rows, total int) bool { return rows == total })
	} else if match := shownCountPattern().FindStringSubmatch(line.text); match != nil {
		shown, all := match[1], match[2]
		r.readRowCount(all, func(rows, total int) bool { return shown == all && rows >= total })
	} else if r.grid != nil && r.grid.missesRowsAt(line) {
		r.grid.partial = true
	}
}

// missesRowsAt reports whether the given line shows that rows of the table were lost. Either the
// line is a mark that a person put in place of omitted rows, or it starts like a row but could not
// be split into cells.
func (g *grid) missesRowsAt(line word) bool {
	first, _, _ := strings.Cut(line.text, " ")
	if elisionPattern().MatchString(first) {
		return true
	}
	return !g.detached && idPattern().MatchString(first)
}

// readRowCount handles the total that restatectl prints below a table, which is given as digits. It
// ends the current table, unless the bottom border has already done so. It marks the table as
// partial if isComplete returns false for the number of rows read and that total.
func (r *tableReader) readRowCount(digits string, isComplete func(rows, total int) bool) {
	r.endTable()
	table := r.ended
	if table == nil {
		return
	}
	total, _ := strconv.Atoi(digits) // nine digits always fit
	table.Partial = table.Partial || !isComplete(len(table.Rows), total)
	r.isCounted[table] = true
	r.ended = nil
}

// readPanic adds a table for the message with which `replicated-loglet info` panics, if line has
// it.
func (r *tableReader) readPanic(line word) {
	if match := missingNodePattern().FindStringSubmatch(line.text); match != nil {
		r.startTable(&grid{isFields: true}, 2)
		r.addRow([]word{{text: missingNodeColumn}, {text: match[1], offset: line.offset}})
		r.endTable()
	}
}

func (r *tableReader) markPartial() {
	if r.grid != nil {
		r.grid.partial = true
	}
}

// startTable ends the current table, and makes g the current one.
func (r *tableReader) startTable(g *grid, columns int) {
	r.endTable()
	r.ended = nil
	g.partial = r.filtered
	g.widths = make([]int, columns)
	r.grid = g
}

// addRow adds a row to the current table, with the first line of each of its cells.
func (r *tableReader) addRow(cells []word) {
	r.grid.rows = append(r.grid.rows, make([]wrappedCell, len(cells)))
	r.extendRow(cells)
}

// extendRow adds one line of each cell to the last row of the current table.
func (r *tableReader) extendRow(cells []word) {
	current := r.grid
	row := current.rows[len(current.rows)-1]
	for i, cell := range cells {
		if cell.text != "" {
			row[i] = append(row[i], cell)
			current.widths[i] = max(current.widths[i], cell.end-cell.start)
		}
	}
	r.cellLines += len(cells)
	current.partial = current.partial || current.interrupted // the line that looked like a command was a remark
	current.blankLines = 0
	current.detached = false
	current.interrupted = false
}

// endTable joins the wrapped cells of the current table, and keeps the table if it is restatectl's.
func (r *tableReader) endTable() {
	current := r.grid
	r.grid = nil
	if current == nil || len(current.rows) == 0 {
		return
	}
	// A table with borders that is still current lacks its bottom border.
	table := &Table{Source: r.source, Partial: current.partial || current.bordered, NodesVersion: r.nodesVersion}
	if current.isFields {
		table.Columns, table.Rows = current.joinFields()
	} else {
		table.Columns, table.Rows = current.joinRows()
	}
	table.Command = recognize(table.Columns)
	if table.Command != "" {
		r.tables = append(r.tables, table)
		r.ended = table
	}
}

// joinFields returns a list of fields as a table with one row.
func (g *grid) joinFields() (columns []string, rows []Row) {
	var values []word
	for _, field := range g.rows[:min(len(g.rows), maxColumns)] {
		columns = append(columns, strings.TrimSuffix(field[0].join(g.widths[0]).text, ":"))
		values = append(values, field[1].join(g.widths[1]))
	}
	return columns, []Row{{columns, values}}
}

// joinRows returns the names in the header, and the rows below it.
func (g *grid) joinRows() (columns []string, rows []Row) {
	for _, name := range g.rows[0] {
		columns = append(columns, name.join(0).text)
	}
	for _, row := range g.rows[1:] {
		cells := make([]word, len(row))
		for i := range row {
			cells[i] = row[i].join(g.widths[i])
		}
		rows = append(rows, Row{columns, cells})
	}
	return columns, rows
}

// join returns the text of the cell. A line that is narrower than width was wrapped at a space.
func (c wrappedCell) join(width int) word {
	if len(c) <= 1 {
		return joinWords(c)
	}
	var joined strings.Builder
	for i, line := range c {
		if i > 0 && c[i-1].end-c[i-1].start < width {
			joined.WriteByte(' ')
		}
		joined.WriteString(line.text)
	}
	return word{text: joined.String(), offset: c[0].offset}
}

// readBorderedLine reads a line of a table in the style "borders", and reports whether it is one.
func (r *tableReader) readBorderedLine(words []word) bool {
	current := r.grid
	first := words[0].text
	inTable := current != nil && current.bordered
	switch {
	case strings.HasPrefix(first, "╭─"):
		r.endTable()
	case inTable && strings.HasPrefix(first, "╞═"):
		current.isFields = false
		current.rowEnded = true
	case inTable && strings.HasPrefix(first, "├╌"):
		current.rowEnded = true
	case inTable && strings.HasPrefix(first, "╰─"):
		current.bordered = false
		r.endTable()
	case first == outerBorder && slices.ContainsFunc(words, func(w word) bool { return w.text == innerBorder }):
		r.readBorderedCells(words)
	default:
		return false
	}
	return true
}

// readBorderedCells reads a line of cells between borders. words starts with the left border.
func (r *tableReader) readBorderedCells(words []word) {
	cells, widths := splitAtBorders(words)
	if len(cells) > maxColumns {
		return
	}
	if r.grid == nil || !r.grid.bordered {
		// Two columns are a list of fields, unless the border below a header follows.
		r.startTable(&grid{bordered: true, rowEnded: true, isFields: len(cells) == 2}, len(cells))
		copy(r.grid.widths, widths)
	}
	switch {
	case len(cells) != len(r.grid.widths):
		r.grid.partial = true
	case r.grid.rowEnded:
		r.addRow(cells)
		r.grid.rowEnded = false
	default:
		r.extendRow(cells)
	}
}

// splitAtBorders returns the cells between the borders in words, and the widths of their columns.
func splitAtBorders(words []word) (cells []word, widths []int) {
	left := 0
	for i := 1; i < len(words); i++ {
		if words[i].text == innerBorder || words[i].text == outerBorder {
			const padding = 2
			cells = append(cells, joinWords(words[left+1:i]))
			widths = append(widths, words[i].start-words[left].end-padding)
			left = i
		}
	}
	return cells, widths
}

// readField reads a line of the plain list of fields that `replicated-loglet info` prints, and
// reports whether it is one.
func (r *tableReader) readField(words []word) bool {
	if words[0].text == "Loglet" && strings.HasPrefix(joinWords(words).text, logletIDField+": ") {
		r.startTable(&grid{isFields: true}, 2)
	}
	current := r.grid
	if current == nil || !current.isFields || current.bordered {
		return false
	}
	if name := fieldPattern().FindStringSubmatch(joinWords(words).text); name != nil {
		nameLength := len(strings.Fields(name[0]))
		r.addRow([]word{joinWords(words[:nameLength]), joinWords(words[nameLength:])})
		return true
	}
	value := current.rows[len(current.rows)-1][1]
	if !current.detached && len(value) > 0 && words[0].start == value[0].start {
		r.extendRow([]word{{}, joinWords(words)})
		return true
	}
	return false
}

// readPlainLine reads a line of a table without borders, and reports whether it is one. width is
// the width of the line, including trailing spaces.
func (r *tableReader) readPlainLine(words []word, width int) bool {
	if elisionPattern().MatchString(words[0].text) {
		return false
	}
	names := trimMarkers(words)
	isHeader := len(names) > 0 && lists.All(names, mayBeColumnName)
	inPlainTable := r.grid != nil && !r.grid.bordered && !r.grid.isFields
	if inPlainTable && r.readPlainCells(words, isHeader) {
		return true
	}
	if !isHeader || len(names) < 2 || len(names) > maxColumns {
		return false
	}
	r.startTable(new(grid), len(names))
	r.grid.setColumns(names, width)
	r.addRow(names)
	return true
}

// readPlainCells adds words to the current table if they continue its last row or start a new one,
// and reports whether they do. isHeader is set if all words could be column names.
func (r *tableReader) readPlainCells(words []word, isHeader bool) bool {
	current := r.grid
	unmarked := trimMarkers(words)
	// Beyond the first column, punctuation is no marker, but the end of a wrapped cell.
	if len(current.starts) > 0 && words[0].start < current.starts[0]+current.widths[0] {
		words = unmarked
	}
	cells := current.splitByPosition(words, mustBeAligned)
	if cells != nil && !current.detached && current.continuesRow(cells, isHeader) {
		r.extendRow(cells)
		return true
	}
	if cells == nil {
		cells = current.splitUnaligned(unmarked)
	}
	if cells != nil && !isHeader && current.startsRow(cells, len(unmarked)) {
		r.addRow(cells)
		return true
	}
	return false
}

// startsRow reports whether a line begins a new row of the table, given the line's cells and its
// number of words. It does if the first cell and at least one more are filled. If the positions of
// the columns are unknown, a second word counts as a second cell.
func (g *grid) startsRow(cells []word, wordCount int) bool {
	hasCollapsedCells := g.starts == nil && wordCount > 1
	hasSeveralCells := hasCollapsedCells || slices.ContainsFunc(cells[1:], hasText)
	return hasSeveralCells && hasText(cells[0])
}

func mayBeColumnName(w word) bool { return strings.Trim(w.text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_-") == "" }

func hasText(w word) bool { return w.text != "" }

// columnGap is the number of spaces between the columns of a plain table.
const columnGap = 2

// setColumns derives the starts and widths of the columns from the first line of the header, which
// has the given width.
func (g *grid) setColumns(names []word, width int) {
	for i, name := range names {
		next := width + 1 // the line ends in half a gap
		if i+1 < len(names) {
			next = names[i+1].start
		}
		if i > 0 && name.start-names[i-1].end < columnGap {
			g.starts = nil
			return
		}
		g.starts = append(g.starts, name.start)
		g.widths[i] = next - name.start - columnGap
	}
}

func (g *grid) addBlankLine() {
	g.blankLines++
	if len(g.rows) == 1 && !g.isFields {
		g.spacing = g.blankLines
	}
	g.detached = g.detached || g.blankLines > g.spacing
}

// An alignment says whether the words of a row must start where its columns do.
type alignment int

const (
	mustBeAligned alignment = iota
	mayBeShifted
)

// splitByPosition distributes the words of a line over the columns, and returns one cell for each
// column. It returns nil if the words lack the required alignment. Node names can contain any text,
// so cells are located by position. A cell may be off by one character, because even an otherwise
// exact copy of a table can lack the first space.
func (g *grid) splitByPosition(words []word, required alignment) []word {
	if g.starts == nil || len(words) == 0 {
		return nil
	}
	cells := make([]word, len(g.starts))
	for column := 0; len(words) > 0; column++ {
		count := len(words)
		if column+1 < len(g.starts) {
			nextColumn := g.starts[column+1] - 1
			count, _ = slices.BinarySearchFunc(words, nextColumn, func(w word, at int) int { return w.start - at })
		}
		if count == 0 {
			continue
		}
		offBy := words[0].start - g.starts[column]
		overflows := count < len(words) && words[count].start-words[count-1].end < columnGap
		isMisaligned := offBy < -1 || offBy > 1 || overflows
		if required == mustBeAligned && isMisaligned {
			return nil
		}
		cells[column] = joinWords(words[:count])
		words = words[count:]
	}
	return cells
}

// splitUnaligned returns one cell for each column of a row whose spaces were changed, or nil if
// words are not such a row. If the cells cannot be told apart, only the first is filled.
func (g *grid) splitUnaligned(words []word) []word {
	followsCollapsedTable := g.starts == nil && g.detached && !g.interrupted
	if followsCollapsedTable || len(words) == 0 || !idPattern().MatchString(words[0].text) {
		return nil
	}
	cells := groupWords(words, func(group []word, next word) bool {
		last := group[len(group)-1]
		if g.starts != nil {
			return next.start-last.end < columnGap
		}
		opensBracket := strings.ContainsAny(group[0].text[:1], "[{")
		closesBracket := strings.ContainsAny(last.text[len(last.text)-1:], "]}")
		return opensBracket && !closesBracket
	})
	switch {
	case len(cells) == len(g.widths):
		return cells
	case g.starts == nil:
		return append(cells[:1], make([]word, len(g.widths)-1)...)
	case g.detached || cells[0] != words[0]: // a remark, or a sentence that starts with an id
		return nil
	}
	return g.splitByPosition(words, mayBeShifted)
}

// continuesRow reports whether a line continues the wrapped cells of the table's last row. The
// first argument holds the cells of that line. isHeader is set if all words of the line could be
// column names.
func (g *grid) continuesRow(cells []word, isHeader bool) bool {
	key := g.rows[len(g.rows)-1][0]
	next := cells[0].text
	switch last := key[len(key)-1]; {
	case next == "":
		return true
	case last.end-last.start < g.widths[0]: // the first cell had room for more
		return false
	case len(g.rows) == 1:
		return isHeader
	case key[0].text[0] == 'N': // a node id such as N13:1
		return strings.Trim(next, "0123456789:") == ""
	}
	return cells[1].text == "" && strings.Trim(next, "0123456789_") == ""
}
