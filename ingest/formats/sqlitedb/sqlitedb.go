// Package sqlitedb reads any SQLite database by a query, and that of the reference without one, so
// that its users can move over: the table finance_data(subject_key, stock_name, report_date,
// end_date, year, period, operating_income, parent_holder_net_profit, category, topic). It links
// modernc.org/sqlite, so only the import command imports it.
package sqlitedb

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	_ "modernc.org/sqlite" // the driver "sqlite"
)

// Errors of Open, wrapped with the path.
var (
	// ErrNotSQLite: the file is not a SQLite database.
	ErrNotSQLite = errors.New("not a SQLite database")
	// ErrTable: the database has no table finance_data with the columns of the reference.
	ErrTable = errors.New("not a database of the legacy server")
)

// tableName is the table that is read.
const tableName = "finance_data"

// Indicators are the columns with values, which keep their names as indicators.
var Indicators = []string{"operating_income", "parent_holder_net_profit"}

// required are the columns that the table must have; end_date may replace report_date, and optional
// ones may be missing.
var (
	required = append([]string{subjectKey}, Indicators...)
	optional = []string{stockName, "year", "period", "category", "topic"}
)

// The columns that are not merely passed on.
const (
	subjectKey = "subject_key"
	stockName  = "stock_name"
	reportDate = "report_date"
	endDate    = "end_date"
)

// mappings has the mapping of each column, so that errors use the names of the database.
var mappings = map[string]string{
	subjectKey: "[subject]\ncolumn = subject_key\n", reportDate: "[report_date]\ncolumn = report_date\n",
	stockName: "[attributes]\nname = stock_name\n", "category": "[attributes]\ncategory = category\n",
	"topic": "[attributes]\ntopics = topic\n", "year": "[year]\ncolumn = year\n", "period": "[period]\ncolumn = period\n",
	"operating_income":         "[indicators]\noperating_income = operating_income\n",
	"parent_holder_net_profit": "[indicators]\nparent_holder_net_profit = parent_holder_net_profit\n",
}

// Source is a dataset.Source over the database. Lines in its errors are rowids.
type Source struct {
	*dataset.Assembler
	path    string
	db      *handle
	rows    *sql.Rows
	ignored []string
	header  []string
	scanned []any    // rowid, end_date, then the header's columns
	targets []any    // pointers to scanned
	fields  [][]byte // texts of the header's columns
	rowid   int64
	total   int64

	named map[string]bool // See KeepEmptyNames; nil = empty names are ignored.
}

// Open opens a database for reading. It uses Name, Table and Create of o. The context ends the
// whole read.
func Open(ctx context.Context, path string, o dataset.SourceOptions) (*Source, error) {
	if err := checkFile(path); err != nil {
		return nil, err
	}
	if o.Name == "" {
		o.Name = path
	}
	db, err := openDatabase(path)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	s := &Source{path: path, db: db}
	if err := s.open(ctx, o); err != nil {
		db.Close()
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return s, nil
}

func checkFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	head := make([]byte, filekind.HeadBytes)
	n, err := io.ReadFull(f, head)
	switch head = head[:n]; {
	case filekind.IsSQLite(head):
		return nil
	case filekind.IsSQL(head):
		return fmt.Errorf("%s: %w: it is SQL; %s", path, ErrNotSQLite, filekind.SQLAdvice)
	case n == 0 && err != io.EOF:
		return fmt.Errorf("open %s: %w", path, err)
	}
	return fmt.Errorf("%s: %w", path, ErrNotSQLite)
}

// open starts the one query.
func (s *Source) open(ctx context.Context, o dataset.SourceOptions) error {
	has, err := s.columns(ctx)
	if err != nil {
		return err
	}
	if err := s.plan(has, o); err != nil {
		return err
	}
	date := "NULL"
	if slices.Contains(has, endDate) {
		date = text(endDate)
	}
	selected := []string{"rowid", date}
	for _, name := range s.header {
		if slices.Contains(has, name) && !isValue(name) {
			name = text(name)
		} else if !slices.Contains(has, name) {
			name = "NULL" // report_date, when there is only end_date
		}
		selected = append(selected, name)
	}
	if err := s.db.QueryRowContext(ctx, "SELECT coalesce(max(rowid), 0) FROM "+tableName).Scan(&s.total); err != nil {
		return err
	}
	s.scanned = make([]any, len(selected))
	for i := range s.scanned {
		s.targets = append(s.targets, &s.scanned[i])
	}
	s.fields = make([][]byte, len(s.header))
	s.rows, err = s.db.QueryContext(ctx, "SELECT "+strings.Join(selected, ", ")+" FROM "+tableName+" ORDER BY rowid")
	return err
}

// text makes SQLite return a column as text, whatever its declared type is: the driver would
// convert a DATE into a time.
func text(column string) string { return "CAST(" + column + " AS TEXT)" }

// isValue reports whether a column holds numbers. SQLite must not convert these to text, as it
// would keep only 15 digits.
func isValue(column string) bool { return slices.Contains(Indicators, column) }

// columns returns which columns the table has.
func (s *Source) columns(ctx context.Context) (names []string, err error) {
	rows, err := s.db.QueryContext(ctx, "SELECT name FROM pragma_table_info('"+tableName+"')")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		if err := rows.Scan(&name); err != nil {
			return nil, err
		}
		names = append(names, strings.ToLower(name)) // as SQLite compares them
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%w: there is no table %s; specify what to read: -query "+
			"'SELECT * FROM %s'", ErrTable, tableName, s.tables(ctx))
	}
	return names, nil
}

// plan chooses the columns to read and compiles their mapping.
func (s *Source) plan(has []string, o dataset.SourceOptions) error {
	for _, name := range required {
		if !slices.Contains(has, name) {
			return fmt.Errorf("%w: table %s has no column %s", ErrTable, tableName, name)
		}
	}
	if !slices.Contains(has, reportDate) && !slices.Contains(has, endDate) {
		return fmt.Errorf("%w: table %s has neither %s nor %s", ErrTable, tableName, reportDate, endDate)
	}
	s.header = append(slices.Clone(required), reportDate)
	for _, name := range optional {
		if slices.Contains(has, name) {
			s.header = append(s.header, name)
		}
	}
	for _, name := range has {
		if name != endDate && !slices.Contains(s.header, name) {
			s.ignored = append(s.ignored, name)
		}
	}
	var ini strings.Builder
	fmt.Fprintf(&ini, "[file]\n%s = %t\n", dataset.SkipEmptyWord, o.Mapping.Form().SkipEmpty)
	for _, name := range s.header {
		ini.WriteString(mappings[name])
	}
	var err error
	if o.Mapping, err = dataset.ParseMapping([]byte(ini.String()), "of the legacy server"); err != nil {
		return fmt.Errorf("BUG: the mapping of %v: %w", s.header, err)
	}
	s.Assembler, err = dataset.NewAssembler(s.header, o)
	return err
}

// Ignored returns the columns of the table that are not read.
func (s *Source) Ignored() []string { return s.ignored }

// Progress counts rowids.
func (s *Source) Progress() (done, total int64) { return s.rowid, s.total }

// Close closes the database.
func (s *Source) Close() error { return errors.Join(s.rows.Close(), s.db.Close()) }

// KeepEmptyNames makes an empty name the name of its subject, as it is on the legacy server, except
// for the subjects in named. A name that is NULL is always ignored: that server then shows the key.
func (s *Source) KeepEmptyNames(named map[string]bool) { s.named = named }

// Next returns the next row, in the order of rowids. A row with a valid end_date has that day as
// its report date.
func (s *Source) Next(rec *dataset.Record) error {
	if !s.rows.Next() {
		if err := cmp.Or(s.db.verify(), s.rows.Err()); err != nil {
			return fmt.Errorf("%s: after row %d: %w", s.path, s.rowid, err)
		}
		return io.EOF
	}
	if err := s.rows.Scan(s.targets...); err != nil {
		return fmt.Errorf("%s: after row %d: %w", s.path, s.rowid, err)
	}
	s.rowid, _ = s.scanned[0].(int64)
	hasName := false
	for i, name := range s.header {
		field := appendValue(s.fields[i][:0], s.scanned[2+i])
		switch name {
		case reportDate:
			field = s.appendReportDate(field[:0], field)
		case stockName:
			hasName = s.scanned[2+i] != nil
		case "topic":
			for j := range field {
				if field[j] == ',' { // in no topic, but between several
					field[j] = ';'
				}
			}
		}
		s.fields[i] = field
	}
	if err := s.Assemble(s.rowid, s.fields, rec); err != nil {
		return err
	}
	// Under -keys, the database and the destination know a subject by different keys.
	if hasName && s.named != nil && !s.named[string(s.fields[0])] && !s.named[rec.Report.Subject] {
		rec.Attributes.Set |= protocol.FieldName
	}
	return nil
}

// appendReportDate appends the date of the current row. dst may be the memory of instant, which is
// the text of its report_date.
func (s *Source) appendReportDate(dst, instant []byte) []byte {
	end, _ := s.scanned[1].(string)
	if day := parseDay(end); day.Given {
		return protocol.AppendDay(dst, day.Seconds)
	}
	if len(instant) == 0 {
		return append(dst, end...) // The row is then rejected with that text.
	}
	return appendDate(dst, instant)
}

// appendValue appends what SQLite holds as CSV would write it; NULL is empty.
func appendValue(dst []byte, value any) []byte {
	switch v := value.(type) {
	case nil:
		return dst
	case int64:
		return strconv.AppendInt(dst, v, 10)
	case float64:
		return strconv.AppendFloat(dst, v, 'g', -1, 64)
	case string:
		return append(dst, v...)
	case []byte:
		return append(dst, v...)
	}
	return fmt.Append(dst, value)
}

// dateTimes are the forms in which SQLite's users write a time without a zone, which is UTC.
var dateTimes = []string{time.DateTime, "2006-01-02T15:04:05"}

// appendDate appends a date of SQLite in the form of canonical CSV. It copies other texts, which
// are refused later. dst may be the memory of text.
func appendDate(dst, date []byte) []byte {
	if len(date) > len(time.DateOnly) && bytes.IndexByte(date, ':') > 0 {
		for _, layout := range dateTimes {
			if t, err := time.Parse(layout, string(date)); err == nil {
				return times.Append(dst, t.Unix())
			}
		}
	}
	return append(dst, date...)
}

// The source is one that Import takes.
var _ dataset.Source = (*Source)(nil)
