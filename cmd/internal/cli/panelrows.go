package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// joinFile has the flags for the rows of an as-of join.
type joinFile struct {
	path, on, dateLayout string
	form                 dataset.Form
	layout               cells.Layout

	found times.Join
}

// maxTitleRows is the number of rows that may precede the header.
const maxTitleRows = 20

func (j *joinFile) flags(f *pflag.FlagSet) {
	f.StringVar(&j.path, "rows", "", "an as-of join: return exactly the subjects and times of this `file`, in its order; - = standard input")
	f.StringVar(&j.on, "on", "subject,date", "the `columns` of -rows with the subject and the time")
	f.StringVar(&j.dateLayout, "date-layout", "", "the `layout` of the times of -rows, such as DD/MM/YYYY")
	f.Func("time-zone", "the `zone` of times of day in -rows that have none, such as UTC or America/New_York", func(v string) (err error) {
		j.layout.Zone, err = time.LoadLocation(v)
		return err
	})
	f.StringVar(&j.form.Encoding, "encoding", "", "the text `encoding` of -rows, as for import (default: UTF-8); a byte order mark overrides it")
	f.StringVar(&j.form.Sheet, "sheet", "", "the `sheet` of -rows, if it is a workbook")
}

// read sets the rows of a panel, if there is a file.
func (j *joinFile) read(ctx context.Context, f *pflag.FlagSet, stdin io.Reader, q *protocol.Panel) (err error) {
	for _, name := range []string{"rows", "on", "date-layout", "time-zone", "encoding", "sheet"} {
		if j.path == "" && f.Changed(name) {
			return usageError("-%s requires a file in -rows", name)
		}
	}
	if j.path == "" {
		return nil
	}
	if strings.Count(j.on, ",") != 1 {
		return usageError("-on %q: want two columns, such as ticker,day", j.on)
	}
	if j.dateLayout != "" {
		if j.layout, err = cells.ParseLayout(j.dateLayout, j.layout.Clock); err != nil {
			return usageError("-date-layout: %v", err)
		}
	}
	return files.ReadTable(ctx, j.path, stdin, j.form, func(t dataset.Table) error { return j.readRows(t, q) })
}

func (j *joinFile) readRows(t dataset.Table, q *protocol.Panel) error {
	subject, date, err := j.header(t)
	if err != nil {
		return err
	}
	var written []times.JoinTime
	for row := new(dataset.Row); ; {
		switch err := t.Next(row); {
		case errors.Is(err, io.EOF) && len(written) == 0:
			return errors.New("there are no rows below the header")
		case errors.Is(err, io.EOF):
			q.RowTimes, j.found = times.ReadJoin(written)
			return nil
		case err != nil:
			return fmt.Errorf("line %d: %w", row.Line, err)
		case !slices.ContainsFunc(row.Fields, func(field []byte) bool { return strings.TrimSpace(string(field)) != "" }):
			continue
		case len(written) == protocol.MaxPanelRows:
			return fmt.Errorf("a join has at most %d rows; split the file", protocol.MaxPanelRows)
		}
		key, err := cells.TypeAt(row.Types, subject).Text(cellText(row, subject))
		if err != nil {
			return fmt.Errorf("line %d: subject: %w", row.Line, err)
		}
		text := cellText(row, date)
		if key == "" || text == "" {
			return fmt.Errorf("line %d: a row needs both a subject and a time", row.Line)
		}
		at, err := j.time(cells.TypeAt(row.Types, date), text)
		if err != nil {
			return fmt.Errorf("line %d: %.40q: %w", row.Line, text, err)
		}
		q.RowSubjects, written = append(q.RowSubjects, key), append(written, at)
	}
}

func cellText(row *dataset.Row, column int) string {
	if column >= len(row.Fields) {
		return ""
	}
	return cells.Key(strings.TrimSpace(string(row.Fields[column])))
}

// header reads up to the row that names both columns, and returns their positions.
func (j *joinFile) header(t dataset.Table) (subject, date int, err error) {
	var row dataset.Row
	subjectName, dateName, _ := strings.Cut(j.on, ",")
	find := func(name string) (found []int) {
		for i := range row.Fields {
			if strings.EqualFold(cellText(&row, i), strings.TrimSpace(name)) {
				found = append(found, i)
			}
		}
		return found
	}
	for range maxTitleRows {
		if err := t.Next(&row); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return 0, 0, err
		}
		subjects, dates := find(subjectName), find(dateName)
		if pairs := len(subjects) * len(dates); pairs == 1 {
			return subjects[0], dates[0], nil
		} else if pairs > 1 {
			return 0, 0, fmt.Errorf("line %d: several columns are named %q or %q; rename one", row.Line, subjectName, dateName)
		}
	}
	return 0, 0, fmt.Errorf("no header has the columns %q and %q; name those of the subject and the time with -on", subjectName, dateName)
}

// utcTime matches Unix seconds, and a time of day in UTC.
var utcTime = regexp.MustCompile(`^-?\d{9,11}$|:\d\d(\.\d+)?\s*([Zz]|UTC|GMT|[+-]00)`)

// time reads the time of a row, as an import reads a report date.
func (j *joinFile) time(kind cells.Type, text string) (times.JoinTime, error) {
	date, err := j.layout.Date(kind, text)
	if date.Kind == cells.Moment {
		return times.JoinTime{Reading: times.Reading{Seconds: date.Seconds}, HasClock: true, Timed: true}, err
	}
	// A typed cell does not tell a midnight from a day.
	hasClock := kind != cells.Text || times.HasClock(text) || times.IsUnix(text) || strings.Contains(strings.ToUpper(j.dateLayout), "HH")
	shift := int64(j.layout.Shift(kind, text, date))
	if zone := j.layout.Zone; shift == 0 && hasClock && zone != nil && !utcTime.MatchString(text) { // a midnight without an offset
		year, month, day := time.Unix(date.Seconds, 0).UTC().Date()
		shift = time.Date(year, month, day, 0, 0, 0, 0, zone).Unix() - date.Seconds
	}
	return times.JoinTime{Reading: times.Reading{Seconds: date.Seconds + shift, Offset: -shift}, HasClock: hasClock}, err
}
