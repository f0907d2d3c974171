package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
	"github.com/kamaitachi/kamaitachi/ingest/formats/jsonrows"
)

const wholeFile = "the whole file"

// textSource returns the function that imports the text of a sample again. A text that was cut
// loses its last, incomplete record.
func textSource(text []byte, cut bool) func(dataset.SourceOptions) (dataset.Source, error) {
	if cut {
		end, inQuotes := 0, false
		for i, c := range text {
			if inQuotes = inQuotes != (c == '"'); !inQuotes && (c == '\n' || c == '\r') {
				end = i + 1
			}
		}
		if len(text)-end > dataset.MaxRowBytes { // a quotation mark within a field has misled the count
			end = bytes.LastIndexAny(text, "\r\n") + 1
		}
		text = text[:end]
	}
	return func(o dataset.SourceOptions) (dataset.Source, error) {
		return dataset.NewCSV(dataset.NewInput(bytes.NewReader(text)), o)
	}
}

// sampleTable reads the first rows of a table into a sample, which can then import them again. A
// bad row only ends the sample, but an error that would stop the import, such as damage, is
// returned. kind is FormatAuto for a table that is not a file.
func sampleTable(s *detect.Sample, t dataset.Table, kind dataset.Format) error {
	r := &recorder{Table: t}
	s.Rows = detect.Read(r)
	if s.Cut, s.Scope = r.err != io.EOF, "all rows"; s.Cut {
		s.Scope = fmt.Sprintf("the first %d rows", max(len(r.rows)-1, 0))
	}
	s.Open = func(o dataset.SourceOptions) (dataset.Source, error) {
		rows := r.rows
		for kind == dataset.FormatXLSX && len(rows) > 0 && rows[0].Line <= int64(o.Mapping.Form().Skip.Lines) {
			rows = rows[1:]
		}
		o.Plain, o.AssumeUTC = kind == dataset.FormatJSON || kind == dataset.FormatAuto, assumesUTC(kind)
		o.Sheet = kind == dataset.FormatXLSX
		return dataset.NewTable(&replay{rows}, o)
	}
	if _, badRow := errors.AsType[*dataset.RowError](r.err); badRow || r.err == io.EOF {
		return nil
	}
	return r.err
}

// recorder keeps the rows and the last error of a table.
type recorder struct {
	dataset.Table
	rows []dataset.Row
	err  error
}

func (r *recorder) Next(row *dataset.Row) error {
	if r.err = r.Table.Next(row); r.err == nil {
		r.rows = append(r.rows, row.Clone())
	}
	return r.err
}

// replay is a table of recorded rows.
type replay struct{ rows []dataset.Row }

func (r *replay) Next(row *dataset.Row) error {
	if len(r.rows) == 0 {
		return io.EOF
	}
	*row, r.rows = r.rows[0].Clone(), r.rows[1:] // readers change the rows that they get
	return nil
}

func (*replay) Progress() (done, total int64) { return 0, 0 }

// factsSource returns the function that imports a document of facts again. All of it is read,
// because a report is assembled from facts anywhere in it.
func (f *file) factsSource(ctx context.Context) func(dataset.SourceOptions) (dataset.Source, error) {
	return func(o dataset.SourceOptions) (dataset.Source, error) {
		t, err := f.table(ctx, dataset.FormatFacts, new(o.Mapping.Form()), &o)
		if err != nil {
			return nil, err
		}
		o.Plain = true
		return dataset.NewTable(t, o)
	}
}

// findNested looks for rows that a sample of JSON has flattened into columns. If the document is
// one row with one object of dated rows, these become the sample. Otherwise it returns a warning,
// or "" if there are none. A path in form says that the rows are the members of the document.
func (f *file) findNested(s *detect.Sample, form *dataset.Form) (warning string, err error) {
	if len(s.Rows) < 2 {
		return "", nil
	}
	paths, dated := jsonrows.Nested(s.Rows[0].Fields)
	isOneRow := len(s.Rows) == 2 && (s.Words["subject"] == "" || s.Words["date"] == "")
	if len(paths) == 0 || !dated && !isOneRow {
		return "", nil
	}
	at, size, err := f.random()
	if err != nil {
		return "", err
	}
	encoding, err := encodingOf(form.Encoding)
	if err != nil {
		return "", err
	}
	const most = 8
	var usable []string
	for _, path := range paths[:min(len(paths), most)] {
		ways := []string{path, "0." + path} // the document may be an array
		if form.Path != "" {
			ways = []string{s.Rows[1].Fields[0] + "." + path}
		}
		for _, way := range ways {
			way = strings.TrimSuffix(way, ".")
			t, err := jsonrows.Open(at, size, encoding, way)
			if way == "" || err != nil {
				continue
			}
			if dated && isOneRow && len(paths) == 1 {
				s.Words = with(s.Words, "path", way)
				return "", sampleTable(s, t, dataset.FormatJSON)
			}
			usable = append(usable, fmt.Sprintf("%q", way))
			break
		}
	}
	warning = "nested objects that look like rows are read as columns; to read them as rows, repeat -detect with -path"
	if usable != nil {
		warning += " " + strings.Join(usable, " or ")
	}
	return warning, nil
}
