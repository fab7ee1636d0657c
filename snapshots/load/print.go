package load

import (
	"io"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores/valuejson"
)

// PrintDocument writes d to w byte for byte as `restatectl metadata get` prints it, regardless of
// the layout of its source. It returns an error if the document is damaged.
func PrintDocument(w io.Writer, d *documents.Document) error {
	raw, err := d.Text()
	if err != nil {
		return err
	}
	printed, err := valuejson.FromJSON(raw)
	if err == nil {
		_, err = w.Write(printed.Text)
	}
	return err
}
