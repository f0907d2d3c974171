package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// toUTF8 says what to do about invalid text in a database or a Parquet file, to which -encoding
// does not apply.
const toUTF8 = "convert it to UTF-8 in the source"

// openNames reads the header of a file of names.
func openNames(in Input) (s *scanner, header []string, err error) {
	if s, err = newTextScanner(in); err != nil {
		return nil, nil, err
	}
	fields, err := s.readRecord()
	switch {
	case err == io.EOF:
		err = fmt.Errorf("%w: the file is empty", ErrHeader)
	case errors.Is(err, ErrQuote), errors.Is(err, ErrRowLength), errors.Is(err, ErrFields):
		err = fmt.Errorf("%w: %w", ErrHeader, err)
	case err == nil:
		header, err = headerOf(fields, nil)
	}
	s.maxFields = len(header)
	return s, header, err
}

// headerOf returns the names of columns. A column without a name, such as a margin or a gap between
// groups, stays without and must be empty. A column that the mapping calls by its place has that as
// name.
func headerOf(fields [][]byte, m *Mapping) (header []string, err error) {
	seen := map[string]bool{}
	for i, f := range fields {
		name := trim(string(f))
		if m != nil && m.mentions(placeOf(i)) {
			name = placeOf(i)
		}
		switch {
		case name == "" || m != nil && m.ignores(name):
		case !utf8.ValidString(name):
			return nil, fmt.Errorf("%w: column %d, %q, is not UTF-8; %s", ErrHeader, i+1, shown(name), toUTF8)
		case seen[name] && header[i-1] == "" && name == cmp.Or(header...):
			return nil, fmt.Errorf("%w: column %d repeats %q, so a second table begins there; %s", ErrHeader, i+1, shown(name), splitTables)
		case seen[name]:
			return nil, fmt.Errorf("%w: column %q appears twice; rename one of them, or ignore it by position: -ignore %s", ErrHeader,
				shown(name), shellword.Quote(placeOf(i)))
		}
		seen[name] = true
		header = append(header, name)
	}
	return header, nil
}

// checkUnnamed refuses a column without a name, before the last named column, that has a value in
// the first row. Values in later rows make only these rows bad.
func checkUnnamed(header []string, rows []Row, m *Mapping) error {
	if len(rows) == 0 || m != nil && (m.ignores("") || m.ignoresAll) {
		return nil
	}
	for i, name := range header {
		if name == "" && rows[0].text(i) != "" && cmp.Or(header[i:]...) != "" {
			return fmt.Errorf("%w: column %d has no name; name it, or ignore it: -ignore %s (pandas: to_csv(..., index=False))",
				ErrHeader, i+1, shellword.Quote(placeOf(i)))
		}
	}
	return nil
}

// otherSeparators are what files separate columns with instead of commas, how a message calls it,
// and how the option does.
var otherSeparators = []struct{ char, name, word string }{{";", "semicolons", ";"}, {"\t", "tabs", "tab"}, {"|", "vertical bars", "|"}}

// checkSeparator refuses a header whose columns are not separated as they should be. first is its
// first field.
func checkSeparator(first string, fields int) error {
	for _, s := range otherSeparators {
		if fields == 1 && strings.Contains(first, s.char) {
			return fmt.Errorf("%w: the first line, %q, has %s and no comma: -delimiter %s reads it", ErrHeader, shown(first), s.name, shellword.Quote(s.word))
		}
	}
	return nil
}

// withoutSubject returns the error about a canonical header that has no column subject.
func withoutSubject(header []string) error {
	const most = 5
	more := ""
	if len(header) > most {
		header, more = header[:most], ", ..."
	}
	return fmt.Errorf("%w: there is no column %s among %s%s; specify the subject column (-subject), or run import -detect to "+
		"inspect the file",
		ErrHeader, subjectColumn, quoted(header), more)
}

// datesInNames returns a hint where columns are named by dates; "" = they are not.
func datesInNames(header []string) string {
	for _, name := range header {
		if _, err := new(cells.Layout).Parse(name); err == nil && name != "" {
			return fmt.Sprintf("; if column names such as %q are dates: -columns dates -indicator =ID", name)
		}
	}
	return datePartsIn(header)
}

// labels are names of columns that name the indicator of a value beside them.
var labels = []string{"indicator", "variable", "metric", "concept", "item", "measure", "series"}

// checkLong refuses new indicators of which one has the names of others, and one their values: such
// a file has a row for each value.
func checkLong(created []string) error {
	if !slices.Contains(created, "value") {
		return nil
	}
	for _, name := range labels {
		if slices.Contains(created, name) {
			return fmt.Errorf("%w: with %q and \"value\" each row is one value: -indicator %s -value value reads it", ErrHeader, name, shellword.Quote(name))
		}
	}
	return nil
}

// LikeColumn returns the column of dates, types or categories that the name of a new indicator is
// like, and that was probably meant; "" = none.
func LikeColumn(indicator string) string {
	return suggest.Like(indicator, slices.Values([]string{protocol.ReportDateField, "declare_date", "listing_date", "report_type"}))
}
