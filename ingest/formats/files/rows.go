package files

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
)

// ReadTable passes the cells of a file to read, for files whose rows are not reports. It detects
// the format, and the separator of a text.
func ReadTable(ctx context.Context, path string, stdin io.Reader, form dataset.Form, read func(dataset.Table) error) error {
	f, err := open(path, stdin)
	if err != nil {
		return named(path, err)
	}
	defer f.close()
	kind, err := f.find(&form)
	if err != nil {
		return named(path, err)
	}
	var t dataset.Table
	switch kind {
	case dataset.FormatCSV:
		t, err = f.textTable(form)
	case dataset.FormatSQLite:
		err = fmt.Errorf("%w: a database is not a table; export the rows as CSV", ErrForm)
	case dataset.FormatNDJSON:
		t, err = f.table(ctx, dataset.FormatJSON, &form, &dataset.SourceOptions{})
	default:
		t, err = f.table(ctx, kind, &form, &dataset.SourceOptions{})
	}
	if err == nil {
		err = read(t)
	}
	if err != nil {
		return f.withNote(fmt.Errorf("%s: %w", path, err))
	}
	return nil
}

func (f *file) textTable(form dataset.Form) (dataset.Table, error) {
	var s detect.Sample
	head, err := f.sampleText(&s, &form)
	if err != nil {
		return nil, err
	}
	if separator := s.Words["delimiter"]; separator != "" {
		form.Delimiter = separator[0]
	}
	in := dataset.NewInput(io.MultiReader(bytes.NewReader(head), f.r))
	return dataset.NewCSVTable(in, form)
}
