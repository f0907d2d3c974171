package dataset

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// NoHeader is the value of the word header for a file whose columns are known only by position.
const NoHeader = "none"

const headerAdvice = "if the file has no header, add -header none, or give the names of its columns: -header A,B,C; if that row is " +
	"a header, add -skip 1 too"

// readNames returns the names of the columns, and the preview after them. rows is the preview from
// the header on.
func (t *tableSource) readNames(rows []Row, m *Mapping) (header []string, rest []Row, err error) {
	given := m.Form().Header
	if given == nil {
		header, err = t.header(m)
		return header, rows[min(1, len(rows)):], err
	}
	width := 0
	for i := range rows {
		if t.csv == nil || width == 0 { // other formats may leave out empty fields at the end of a row
			width = max(width, len(rows[i].Fields))
		}
	}
	var names [][]byte
	for _, name := range given {
		names = append(names, []byte(name))
	}
	switch {
	case width == 0:
		return nil, nil, fmt.Errorf("%w: the file is empty", ErrHeader)
	case slices.Equal(given, []string{NoHeader}):
		names = nil
		for i := range width {
			names = append(names, []byte(placeOf(i)))
		}
	case len(names) < width || len(names) > width && t.csv != nil:
		return nil, nil, fmt.Errorf("%w: -header has %d names, and the file has %d columns", ErrHeader, len(names), width)
	}
	header, err = headerOf(names, m)
	return header, rows, err
}

// dataInHeader returns a cell which shows that the first row of a preview is data; "" = it looks
// like a header. If the mapping finds its key columns by name, only a certain sign counts.
func dataInHeader(rows []Row, m *Mapping) string {
	form := m.Form()
	if len(rows) == 0 || form.Header != nil || !slices.Contains([]Names{"", NamesIndicators, NamesSubjects}, form.Names) {
		return ""
	}
	texts := make([][]string, min(len(rows), colkind.HeaderSample))
	for i := range texts {
		for field := range rows[i].Fields {
			texts[i] = append(texts[i], rows[i].text(field))
		}
	}
	var keys []int
	byPosition := slices.Concat(m.columnsOf(kindSubject), m.columnsOf(kindReportDate))
	for field := range texts[0] {
		if slices.Contains(byPosition, placeOf(field)) {
			keys = append(keys, field)
		}
	}
	if cell, certain := colkind.DataInHeader(texts, keys); certain || len(m.keyColumns()) == 0 {
		return cell
	}
	return ""
}

// noteHeader adds a cell of dataInHeader to the error of opening a file, or makes it one: the
// row would be lost.
func (t *tableSource) noteHeader(cell string, err error) error {
	switch {
	case cell == "":
	case err != nil:
		return fmt.Errorf("%w; the header has %.60q, which looks like data; %s", err, cell, headerAdvice)
	default:
		return fmt.Errorf("%s: %w: the first row would not be imported, but %.60q in it looks like data; %s", t.file, ErrHeader, cell, headerAdvice)
	}
	return err
}
