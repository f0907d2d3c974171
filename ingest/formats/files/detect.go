package files

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
)

// maxSample is how much text is looked at.
const maxSample = 4 << 20

// Detect looks at the first rows of a file and writes the mapping by which it can be imported.
// words is what the user says of it.
func Detect(ctx context.Context, path string, stdin io.Reader, words map[string]string) (*detect.Mapping, error) {
	return detectFile(ctx, path, stdin, words, nil)
}

// detectFile is Detect for a file that may stand for a directory.
func detectFile(ctx context.Context, path string, stdin io.Reader, words map[string]string, dir *detect.Directory) (*detect.Mapping, error) {
	opening := maps.Clone(words)
	for _, word := range []string{"columns", "indicator", "value"} { // valid only together, and detection completes them
		delete(opening, word)
	}
	m, err := dataset.ReadMapping("", opening)
	if err != nil {
		return nil, err
	}
	f, err := open(path, stdin)
	if err != nil {
		return nil, named(path, err)
	}
	defer f.close()
	form, regular := m.Form(), f.path // before the file is unpacked
	kind, err := f.find(&form)
	if err != nil {
		return nil, named(path, err)
	}
	s := detect.Sample{Name: path, Words: words, CSV: kind == dataset.FormatCSV, AssumeUTC: assumesUTC(kind), IsFile: regular != ""}
	warning, err := f.readSample(ctx, &s, kind, m)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if dir != nil {
		s.Directory = dir
		s.Scope += " (" + strconv.Quote(filepath.Base(path)) + ")"
	}
	open := s.Open
	s.Open = func(o dataset.SourceOptions) (dataset.Source, error) {
		o.Names, o.Path = beside(path, form.Encoding), regular
		return open(o)
	}
	mapping, err := detect.Describe(s)
	if err != nil {
		return nil, f.withNote(fmt.Errorf("%s: %w", path, err))
	}
	if warning != "" {
		mapping.Warnings = append([]string{warning}, mapping.Warnings...)
	}
	if f.note != "" && form.Sheet == "" {
		mapping.Text += "\n; " + f.note + "\n"
	}
	return mapping, nil
}

// readSample fills a sample with the start of the file. m has the user's options. It returns a
// warning if the rows of JSON seem to be elsewhere.
func (f *file) readSample(ctx context.Context, s *detect.Sample, kind dataset.Format, m *dataset.Mapping) (warning string, err error) {
	form := m.Form()
	switch {
	case s.CSV:
		text, err := f.sampleText(s, &form)
		if s.Open, s.Scope = textSource(text, s.Cut), wholeFile; s.Cut {
			s.Scope = fmt.Sprintf("the first %d MiB", maxSample>>20)
		}
		return "", err
	case kind == dataset.FormatNDJSON:
		kind = dataset.FormatJSON
	case kind == dataset.FormatSQLite && form.Query == "":
		return "", fmt.Errorf("%w: specify what to read from the database: -query 'SELECT * FROM ...'", ErrForm)
	}
	form.Skip = dataset.Skip{} // the sample shows where the header is
	var o dataset.SourceOptions
	if kind == dataset.FormatJSON && s.Words["subject"] != "" && s.Words["date"] != "" { // they may describe a single row
		o.Mapping = m
	}
	t, err := f.table(ctx, kind, &form, &o)
	if err == nil {
		err = sampleTable(s, t, kind)
	}
	if kind == dataset.FormatFacts {
		s.Open, s.Scope = f.factsSource(ctx), wholeFile
	}
	if err != nil || kind != dataset.FormatJSON || s.Words["path"] != "" {
		return "", err
	}
	return f.findNested(s, &form)
}

// separators are the characters that may separate columns. Of two that fit equally well, the first
// is taken: fields often contain commas, but rarely tabs.
const separators = "\t,;|"

// sampleText reads the first rows of a text, by the separator that makes columns of it.
// It returns the text that it has consumed.
func (f *file) sampleText(s *detect.Sample, form *dataset.Form) ([]byte, error) {
	if err := f.decode(form.Encoding); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f.r, maxSample))
	if err != nil {
		return nil, err
	}
	s.Cut = len(text) == maxSample
	best, found := 0, byte(',')
	for _, separator := range []byte(separators) {
		if form.Delimiter != 0 && separator != form.Delimiter {
			continue
		}
		in := dataset.NewInput(bytes.NewReader(text))
		t, err := dataset.NewCSVTable(in, dataset.Form{Delimiter: separator, Names: dataset.NamesDates})
		if err != nil {
			return nil, err
		}
		rows := detect.Read(t)
		n := regular(rows)
		if n > 0 && separator == '\t' && !padsWithTabs(rows) {
			n += len(rows) // outweighs any difference in the number of columns
		}
		if n > best || s.Rows == nil || best == 0 && separator == ',' {
			best, s.Rows, found = n, rows, separator
		}
	}
	if found != ',' && best > 0 {
		s.Words = with(s.Words, "delimiter", string(found))
	}
	return text, nil
}

// with returns the words with one more.
func with(words map[string]string, name, value string) map[string]string {
	all := map[string]string{name: value}
	for w, v := range words {
		all[w] = v
	}
	return all
}

// regular scores a separator by how many rows have the same number of columns, and then by that
// number. A wrong separator leaves one column, or varying numbers of them.
func regular(rows []detect.Row) int {
	counts := map[int]int{}
	for _, r := range rows {
		counts[len(r.Fields)]++
	}
	best := 0
	for width, n := range counts {
		if width > 1 {
			best = max(best, n*len(rows)+width)
		}
	}
	return best
}

// padsWithTabs reports whether rows that were split at tabs are comma-separated, with tabs around
// their fields. Some programs add those to keep spreadsheets from reformatting codes.
func padsWithTabs(rows []detect.Row) bool {
	fields := rows[len(rows)/2].Fields
	filled := 0
	for _, f := range fields {
		if strings.HasPrefix(f, ",") || strings.HasSuffix(f, ",") {
			return true
		}
		filled += min(len(f), 1)
	}
	return filled < 2
}
