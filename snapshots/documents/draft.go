package documents

import (
	"fmt"
	"slices"
	"strconv"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// MaxGaps bounds what is said about one document, or one log.
const MaxGaps = 1_000

// A RawDocument is the fields of a document as they were read, before its kind is known. Of a damaged document it has
// what could be read.
type RawDocument struct {
	*Document
	// StoreKey is the metadata key that a store keeps the value under; empty for a file.
	StoreKey string
	// Fields has every field that is read as a whole. The elements of lists that hold one thing each are in Lists, so that a
	// damaged one does not hide the others; Whole tells which lists have all of theirs.
	Fields *text.Object
	Lists  map[string][]text.Value
	Whole  map[string]bool
	Seen   map[string]bool
	// Broken says why the document could not be read to its end.
	Broken error

	Oddities []text.Anomaly
	Gaps     []string
}

// A ListReader reads the array that comes next, which is the field of this name. If done is false, it has consumed nothing.
type ListReader func(w *text.Scanner, name string) (done bool, err error)

// Read fills an empty draft with the object that comes next.
func (d *RawDocument) Read(w *text.Scanner, source *text.Source, readList ListReader) {
	*d = RawDocument{
		Document: &Document{Source: source, Offset: w.Offset(), Complete: true},
		Lists:    make(map[string][]text.Value), Whole: make(map[string]bool), Seen: make(map[string]bool),
	}
	d.Fields = text.NewObject(source, d.Offset, "", "document", &d.Oddities)
	d.Broken = d.ReadObject(w, d.Fields, d.Seen, readList)
	if d.Broken != nil {
		d.Gap(d.Broken.Error())
	}
}

// ReadList reads the array that comes next into Lists, element by element. What says what an element is.
func (d *RawDocument) ReadList(w *text.Scanner, name, what string) error {
	whole := true
	err := w.Each('[', text.MaxElements, func(n int) error {
		v, ok, err := d.ReadValue(w, "/"+name+"/"+strconv.Itoa(n), what, "entry "+strconv.Itoa(n)+" of "+name)
		whole = whole && ok
		if ok {
			d.Lists[name] = append(d.Lists[name], v)
		}
		return err
	})
	d.Whole[name] = whole && err == nil
	return err
}

// ReadObject reads the object that comes next, each field by itself: a damaged one hides no other. Of the arrays it keeps those that readList does
// not read.
func (d *RawDocument) ReadObject(w *text.Scanner, o *text.Object, seen map[string]bool, readList ListReader) error {
	return w.Fields(func(name string, at int64) error {
		pointer := o.Pointer() + "/" + text.EscapePointer(name)
		if seen[name] {
			o.Add(text.Anomaly{Kind: text.DuplicateKey, At: d.At(at, pointer), Value: strconv.Quote(name)})
			return w.Skip()
		}
		if len(seen) < 1000 {
			seen[name] = true
		}
		if c, _ := w.Peek(); c == '[' {
			if done, err := readList(w, name); done {
				return err
			}
		}
		v, ok, err := d.ReadValue(w, pointer, name, text.Shorten(name, 80))
		if ok {
			o.Set(name, v.Result)
		}
		return err
	})
}

// ReadValue reads the value that comes next. If it is damaged, ok is false and the place is a gap. An error ends the document.
func (d *RawDocument) ReadValue(w *text.Scanner, pointer, what, place string) (v text.Value, ok bool, err error) {
	raw, at, err := w.Value()
	if err != nil {
		return v, false, err
	}
	v, err = text.Parse(raw, d.Source, at, pointer, what, &d.Oddities)
	if err != nil {
		d.Gap(fmt.Sprintf("%s (byte %d): %v", place, at, err))
	}
	return v, err == nil, nil
}

// Each decodes the elements of a list. It reports how many of them cannot be understood.
func (d *RawDocument) Each(name string, decode func(text.Value) bool) (failed int) {
	for _, v := range d.Lists[name] {
		if !decode(v) {
			failed++
			d.Gap(fmt.Sprintf("entry %s of %s (byte %d): not to be understood", v.Pointer()[len(name)+2:], name, v.At().Offset))
		}
	}
	return failed
}

// Gap notes that a part of the document cannot be read.
func (d *RawDocument) Gap(reason string) {
	d.Complete = false
	if len(d.Gaps) < MaxGaps {
		d.Gaps = append(d.Gaps, reason)
	}
}

// Lacks notes that a part is missing. For a truncated document there is a gap already.
func (d *RawDocument) Lacks(part string) {
	if d.Broken == nil {
		d.Gap("no " + part)
	}
}

// HasList reports whether the document has a list that was read element by element.
func (d *RawDocument) HasList(name string) bool {
	_, ok := d.Whole[name]
	return ok
}

// Has reports whether the document has one of the fields.
func (d *RawDocument) Has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return d.Seen[name] })
}

// Needed returns a field that only a damaged document may lack.
func (d *RawDocument) Needed(name, what string) text.Value {
	if d.Complete {
		return d.Fields.Get(name, what)
	}
	return d.Fields.Optional(name, what, nil)
}

// Release reads a version of Restate.
func Release(v text.Value) cluster.Release {
	return text.Parsed(v, cluster.ParseRelease, "a version such as 1.7.12")
}
