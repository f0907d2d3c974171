package dataset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// stacked is a table whose header has a row of indicators and a row of subjects, as pandas writes a
// frame with two column levels. The first column that is not empty has the dates. It yields one
// row per date and subject.
//
//	Price,Close,Close          report_date,subject,Close
//	Ticker,A,B            =>   2024-01-02,A,10.5
//	Date,,                     2024-01-02,B,20.5
//	2024-01-02,10.5,20.5
type stacked struct {
	source   *tableSource
	numbers  cells.Numbers
	header   [][]byte // nil once it was read
	width    int      // of the source
	head     []Row    // the header rows of the source
	date     int      // the field of the dates
	gaps     []int    // the fields without a name, which must be empty
	subjects []string
	fields   [][]int // per subject and indicator, the field of the source; 0 = none
	hasData  bool    // a row below the header was read
	keyed    bool    // the rows have a subject column
	next     int     // index of the next subject of the current source row
}

// twoRows reports whether the names take two header rows.
func (n Names) twoRows() bool { return n == NamesIndicatorsSubjects || n == NamesSubjectsIndicators }

// namedLevels recognizes a header of two rows by the level names that yfinance and
// pandas-datareader write in its first column; "" if there are none.
func namedLevels(rows []Row) Names {
	if len(rows) < 2 {
		return ""
	}
	at := firstFilled(&rows[0])
	return Levels(rows[0].text(at), rows[1].text(at))
}

// Levels returns the order of two header rows that begin with these fields; "" if they are not
// level names.
func Levels(first, second string) Names {
	switch folded(first) + "," + folded(second) {
	case "price,ticker", "attributes,symbols":
		return NamesIndicatorsSubjects
	case "ticker,price", "symbols,attributes":
		return NamesSubjectsIndicators
	}
	return ""
}

// levelsOf returns the order of the two header rows of a file; "" if it is read with one. A mapping
// that selects columns by position describes the file as it is.
func levelsOf(rows []Row, m *Mapping) Names {
	names := m.Form().Names
	if names.twoRows() || len(rows) == 0 {
		return names
	}
	if namedLevels(rows) == "" || m != nil && m.named != "" || names == NamesDates || names == NamesReports {
		return ""
	}
	for i := range rows[0].Fields {
		if m != nil && m.mentions(placeOf(i)) {
			return ""
		}
	}
	return namedLevels(rows)
}

// twoRowsHint returns a hint if a rejected header may be the first of two rows.
func twoRowsHint(rows []Row) string {
	if len(rows) < 3 || len(rows[1].Fields) < 3 {
		return ""
	}
	for i := 1; i < len(rows[1].Fields); i++ {
		if strings.Trim(rows[1].text(i), "0123456789.,-") == "" {
			return ""
		}
	}
	return fmt.Sprintf("; if the header has two rows, specify their order: -columns %s or -columns %s", NamesIndicatorsSubjects,
		NamesSubjectsIndicators)
}

// stack consumes the header rows of a source. It returns the stacked table and the mapping for it.
func stack(source *tableSource, rows []Row, order Names, m *Mapping) (*stacked, *Mapping, error) {
	if len(rows) < 2 || len(rows[0].Fields) == 0 || len(rows[1].Fields) < 2 {
		return nil, nil, fmt.Errorf("%w: -columns %s needs two header rows with a date column and a value column", ErrHeader, order)
	}
	head, date := rows[:2], firstFilled(&rows[0])
	for i := range rows[:min(len(rows), 3)] {
		date = min(date, firstFilled(&rows[i]))
	}
	if len(rows) > 2 && len(rows[2].Fields) > date && blank(rows[2].Fields[date+1:]) && !strings.ContainsAny(rows[2].text(date), "0123456789") {
		head = rows[:3] // the name of the index
	}
	if source.csv != nil {
		source.csv.scan.maxFields = MaxSpread
	}
	for range head {
		if err := source.read(); err != nil {
			return nil, nil, err
		}
	}
	own := Mapping{canonical: true, form: Form{SkipEmpty: m.Form().SkipEmpty}}
	if !m.Empty() {
		own = *m
	}
	s := &stacked{source: source, numbers: own.form.numbers, width: max(len(rows[0].Fields), len(rows[1].Fields)), keyed: own.constantKey == ""}
	s.head, s.date = head, date
	indicators, err := s.readLevels(head, order, &own)
	if err != nil {
		return nil, nil, err
	}
	if err := s.name(head, indicators, &own); err != nil {
		return nil, nil, err
	}
	s.next = len(s.subjects)
	return s, &own, nil
}

// readLevels finds the subject and indicator of each column, and returns the indicators. An empty
// cell of the upper row continues the one before it, as under a merged cell.
func (s *stacked) readLevels(head []Row, order Names, m *Mapping) (indicators []string, err error) {
	upper := ""
	places := map[string]int{}
	for i := range s.width {
		if i == s.date {
			continue
		}
		if head[0].text(i) == "" && head[1].text(i) == "" {
			upper, s.gaps = "", append(s.gaps, i)
			continue
		}
		upper = cmp.Or(head[0].text(i), upper)
		indicator, subject := upper, head[1].text(i)
		if order == NamesSubjectsIndicators {
			indicator, subject = subject, indicator
		}
		if indicator == "" || subject == "" {
			return nil, fmt.Errorf("%w: column %d needs both an indicator and a subject in the two header rows", ErrHeader, i+1)
		}
		if m.ignores(subject) {
			continue
		}
		if !slices.Contains(indicators, indicator) {
			indicators = append(indicators, indicator)
		}
		if _, ok := places[subject]; !ok {
			places[subject] = len(s.subjects)
			s.subjects, s.fields = append(s.subjects, subject), append(s.fields, nil)
		}
		fields, at := s.fields[places[subject]], slices.Index(indicators, indicator)
		fields = append(fields, make([]int, max(0, at+1-len(fields)))...)
		if fields[at] != 0 {
			return nil, fmt.Errorf("%w: columns %d and %d are both %q of %q", ErrHeader, fields[at]+1, i+1, shown(indicator), shown(subject))
		}
		fields[at], s.fields[places[subject]] = i, fields
	}
	return indicators, nil
}

// name builds the header of the stacked table and adapts the mapping to it. The mapping may call
// the date and subject columns by any name in the first column of the header rows.
func (s *stacked) name(head []Row, indicators []string, m *Mapping) error {
	switch {
	case !s.keyed && len(s.subjects) > 1:
		return fmt.Errorf("%w: the header names %d subjects, so they cannot all be %s; omit -subject", ErrHeader, len(s.subjects), m.constantKey)
	case m.valueID != "" && len(indicators) == 1:
		indicators[0] = m.valueID
	case m.valueID != "" && !slices.Contains(indicators, m.valueID):
		return fmt.Errorf("%w: the header names the indicators %s, so they cannot all be %s; omit -columns and -indicator", ErrHeader,
			quoted(indicators), m.valueID)
	}
	m.uses = maps.Clone(m.uses)
	m.ownNames = m.ownNames || m.valueID != ""
	m.valueID, m.form.Names, m.form.Skip.Units = "", "", false
	keys := []string{protocol.ReportDateField, subjectColumn}
	if !s.keyed {
		keys = keys[:1]
	}
	for i, key := range keys {
		columns := m.columnsOf(canonical[key])
		if len(columns) == 0 && !m.canonical {
			m.uses[key] = []*action{{kind: canonical[key], column: key, layout: m.form.dates}}
		}
		named := func(row Row) bool { return strings.EqualFold(row.text(s.date), columns[0]) }
		if len(columns) == 1 && (key == subjectColumn && m.absentKey != "" || slices.ContainsFunc(head, named)) {
			keys[i] = columns[0]
		}
	}
	for _, name := range slices.Concat(keys, indicators) {
		s.header = append(s.header, []byte(name))
	}
	return nil
}

// Progress is that of the source.
func (s *stacked) Progress() (done, total int64) { return s.source.Progress() }

// Next returns the next row. A subject without values on a date has none.
func (s *stacked) Next(row *Row) error {
	if s.header != nil {
		*row, s.header = Row{Line: s.source.row.Line, Fields: s.header}, nil
		return nil
	}
	for {
		if s.next == len(s.subjects) {
			err := s.read()
			if row.Line = s.source.row.Line; err != nil {
				return err
			}
			s.next = 0
			continue
		}
		s.next++
		if s.fill(row, s.next-1) {
			return nil
		}
	}
}

// read reads the next row of the source, after any copies of the header rows.
func (s *stacked) read() error {
	t := s.source
	err := t.read()
	for err == nil && s.repeatsHead(&t.row) {
		err = t.read()
	}
	switch n := len(t.row.Fields); {
	case err != nil && t.csv != nil:
		return t.unreadable(err)
	case err != nil:
		return err
	case s.isOtherHead(&t.row):
		return secondTable(t.row.Line)
	case n < s.width && t.csv != nil || n > s.width && !blank(t.row.Fields[s.width:]):
		return &RowError{Line: t.row.Line, Reason: fmt.Errorf("%w: %d instead of %d", ErrFields, n, s.width)}
	}
	for _, i := range s.gaps {
		if text := t.row.text(i); text != "" {
			return &RowError{Line: t.row.Line, Column: placeOf(i), Value: shown(text), Reason: ErrUnnamed}
		}
	}
	s.hasData = true
	return nil
}

// repeatsHead reports whether a row is a copy of one of the header rows.
func (s *stacked) repeatsHead(row *Row) bool {
	return slices.ContainsFunc(s.head, func(head Row) bool {
		return sameName(row.text(s.date), head.text(s.date)) && slices.Equal(row.texts()[1:], head.texts()[1:])
	})
}

// isOtherHead reports whether a row below the data has names in place of its date and its values.
func (s *stacked) isOtherHead(row *Row) bool {
	label := row.text(s.date)
	if !s.hasData || strings.ContainsAny(label, "0123456789") || len(row.Fields) <= s.date || blank(row.Fields[s.date+1:]) {
		return false
	}
	isLevel := slices.ContainsFunc(s.head, func(head Row) bool { return label != "" && sameName(label, head.text(s.date)) })
	return isLevel || len(row.Fields) == s.width && !slices.ContainsFunc(row.texts(), s.numbers.IsNumber) &&
		slices.ContainsFunc(row.texts()[s.date+1:], func(text string) bool { return text != "" && !s.numbers.IsMissing(text) })
}

// fill sets row to the cells of one subject, and reports whether it has a value.
func (s *stacked) fill(row *Row, subject int) (valued bool) {
	from := &s.source.row
	row.Line = from.Line
	row.Fields, row.Types = append(row.Fields[:0], from.Fields[s.date]), append(row.Types[:0], cells.TypeAt(from.Types, s.date))
	if s.keyed {
		row.Fields, row.Types = append(row.Fields, []byte(s.subjects[subject])), append(row.Types, cells.Text)
	}
	for _, i := range s.fields[subject] {
		var field []byte
		if text := from.text(i); i > 0 && text != "" {
			field, valued = from.Fields[i], valued || !s.numbers.IsMissing(text)
		}
		row.Fields, row.Types = append(row.Fields, field), append(row.Types, cells.TypeAt(from.Types, i))
	}
	return valued
}
