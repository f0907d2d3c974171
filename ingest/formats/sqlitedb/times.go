package sqlitedb

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// declaredTimes reports for each column whether it is declared as a date or time.
func declaredTimes(rows *sql.Rows) (isTime []bool, err error) {
	columns, err := rows.ColumnTypes()
	for _, c := range columns {
		isTime = append(isTime, slices.Contains([]string{"DATE", "DATETIME", "TIMESTAMP"}, c.DatabaseTypeName()))
	}
	return isTime, err
}

// terminator matches the semicolon at the end of a statement, with the comments after it.
var terminator = regexp.MustCompile(`;(\s|;|--[^\n]*|(?s:/\*.*?\*/))*$`)

// queryUndeclared runs a query with its columns stripped of their declared types. The driver parses
// the text of columns that are declared as times and takes a missing zone for UTC, after which a
// local time cannot be told from an instant. A unary plus keeps the value and drops the type.
func queryUndeclared(ctx context.Context, db *sql.DB, query string, columns int) (*sql.Rows, error) {
	names := make([]string, columns)
	for i := range names {
		names[i] = fmt.Sprint("c", i)
	}
	run := func(query string) (*sql.Rows, error) {
		//nolint:gosec // the user's own query of the user's own file
		return db.QueryContext(ctx, "WITH kamaitachi_query("+strings.Join(names, ",")+") AS (\n"+query+"\n) SELECT +"+
			strings.Join(names, ",+")+" FROM kamaitachi_query")
	}
	rows, err := run(query)
	if err != nil && terminator.MatchString(query) {
		return run(terminator.ReplaceAllString(query, ""))
	}
	return rows, err
}

// The forms in which programs write times into SQLite, with a space or a T after the day. Seconds
// may have a fraction.
var (
	localForms = []string{time.DateOnly, time.DateTime, "2006-01-02 15:04"}
	zonedForms = []string{"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00", "2006-01-02 15:04:05 -0700 MST"}
)

// appendTime appends the text of a column that is declared as a time. Text in any other form stays
// text.
func appendTime(dst []byte, text string) ([]byte, cells.Type) {
	const day = len(time.DateOnly)
	spaced, _, _ := strings.Cut(text, " m=") // the monotonic reading of a Go time
	if len(spaced) > day && spaced[day] == 'T' {
		spaced = spaced[:day] + " " + spaced[day+1:]
	}
	for _, form := range localForms {
		if t, err := time.Parse(form, spaced); err == nil {
			return cells.AppendLocal(dst, t.Unix())
		}
	}
	for _, form := range zonedForms {
		if t, err := time.Parse(form, spaced); err == nil {
			return cells.AppendInstant(dst, t.Unix(), t.Location())
		}
	}
	return append(dst, text...), cells.Text
}
