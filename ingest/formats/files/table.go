package files

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// OpenTable returns the reports of a table that is not a file, such as the result of a query.
// Closing the File, or an error, calls closeTable.
func OpenTable(t dataset.Table, closeTable func() error, o dataset.SourceOptions) (*File, error) {
	o.Names, o.Plain = OpenNames, true
	o.MarksAbsent = false // Each row has all columns.
	src, err := dataset.NewTable(t, o)
	if err != nil {
		return nil, errors.Join(err, closeTable())
	}
	return &File{src, &file{closers: []func() error{closeTable}}}, nil
}

// OpenNames opens a mapping's file of names in the working directory, for rows of a database. These
// have no -encoding.
func OpenNames(name string) (dataset.Input, error) { return openNames(name, textfile.Encoding{}) }

// DetectTable is Detect for a table that is not a file.
func DetectTable(name string, t dataset.Table, words map[string]string, keys detect.Keys) (m *detect.Mapping, err error) {
	s := detect.Sample{Name: name, Words: words, Keys: keys}
	if err = sampleTable(&s, t, dataset.FormatAuto); err == nil {
		m, err = detect.Describe(s)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return m, nil
}
