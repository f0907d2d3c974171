package cli

import (
	"cmp"
	"context"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The text that wrote a report must also find it, so the times of flags are converted for their
// table as those of /api/v2 are. That takes their text, which a flag keeps in an annotation.

const writtenAnnotation = "written"

// noteWritten records the text of a flag with a time.
func noteWritten(f *pflag.FlagSet, name, text string) {
	_ = f.SetAnnotation(name, writtenAnnotation, []string{text}) // the flag exists
}

// boundOf returns a time whose meaning depends on its table. It is empty for a plain day.
func boundOf(text string) dates.Bound {
	seconds, err := times.Date(text)
	read := times.Reading{Seconds: seconds, Offset: times.Offset(text)}
	if err != nil || read.Offset == 0 && read.IsDay() {
		return dates.Bound{}
	}
	return protocol.Some(read)
}

// boundsOf returns the times of a command's flags. f may be nil.
func boundsOf(f *pflag.FlagSet) *dates.Bounds {
	text := func(name string) string {
		if f == nil || !f.Changed(name) {
			return ""
		}
		return cmp.Or(f.Lookup(name).Annotations[writtenAnnotation]...)
	}
	b := &dates.Bounds{From: boundOf(text("from")), To: boundOf(text("to")),
		DeclaredFrom: boundOf(text("declared-from")), DeclaredTo: boundOf(text("declared-to"))}
	if at := boundOf(text("at")); at.Value.IsLocalMidnight() {
		b.At = at
	}
	_, _, b.KnownFollows = protocol.ParseKnowledge(text("known-at"))
	return b
}

// reaching reads an upper bound of declare dates or effective days. A local midnight reaches the
// start of its calendar day, where a write of the same text is stored.
func reaching(text string) (int64, error) {
	if read := boundOf(text).Value; read.IsLocalMidnight() {
		return read.Forward(), nil
	}
	return times.Upper(text)
}

// panelBound returns the reader of a bound of a panel, in which a local midnight is its day.
func panelBound(meaning func(times.Span) int64) func(string) (int64, error) {
	return func(text string) (int64, error) {
		span, err := times.Parse(text)
		if read := boundOf(text).Value; read.IsLocalMidnight() {
			span = read.WholeDay()
		}
		return meaning(span), err
	}
}

// storedDates is a dates.Backend. Only a delete needs the client.
type storedDates struct {
	export.Reader
	client *client.Client
}

func (s storedDates) Remove(ctx context.Context, w *protocol.Remove) (protocol.Removed, error) {
	return s.client.Remove(ctx, w)
}

// convert converts the bounds of a request in place.
func (s storedDates) convert(ctx context.Context, t *protocol.Table, request protocol.Message, b *dates.Bounds) error {
	if !b.Given() {
		return nil
	}
	market, err := times.MarketOf(t)
	if err != nil {
		return err
	}
	return (&dates.Table{Info: t, Market: market, Backend: s, Midnights: true}).Convert(ctx, request, b)
}

// convertBounds converts the bounds of a request for the table that it names.
func convertBounds(ctx context.Context, c *client.Client, request protocol.Message, b *dates.Bounds) error {
	if !b.Given() {
		return nil
	}
	var catalog protocol.Catalog
	if err := c.Catalog(ctx, &catalog); err != nil {
		return err
	}
	at, err := destination.FindTable(catalog.Tables, dates.TableName(catalog.Tables, request))
	if err != nil {
		return err
	}
	return storedDates{sdkReader{c}, c}.convert(ctx, catalog.Tables[at], request, b)
}

// convertScope converts the range of an export or a check.
func convertScope(ctx context.Context, r export.Reader, o *export.Options, f *pflag.FlagSet) error {
	scope := protocol.Period{Subjects: o.Subjects, Range: o.Range}
	err := storedDates{Reader: r}.convert(ctx, &o.Table, &scope, boundsOf(f))
	o.Range = scope.Range
	return err
}

// convertBounds converts the times of a query's flags.
func (a *asked) convertBounds(ctx context.Context, c *client.Client, f *pflag.FlagSet) error {
	if a.screen != nil {
		return convertBounds(ctx, c, a.screen, boundsOf(f))
	}
	q := protocol.Snapshot{View: a.view, Subjects: a.subjects, Timestamp: a.at, Range: a.span}
	if q.Timestamp.Given || q.Range != (protocol.Range{}) {
		if err := convertBounds(ctx, c, &q, boundsOf(f)); err != nil {
			return err
		}
	}
	a.at, a.span = q.Timestamp, q.Range
	return nil
}

// convertPanel converts the range of a panel, or the days of a join. It connects only if that
// depends on the table.
func convertPanel(ctx context.Context, l *link, q *protocol.Panel, join *times.Join) error {
	b := boundsOf(l.set)
	b.Midnights = join.Midnights
	if !b.Given() {
		return nil
	}
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	return convertBounds(ctx, c, q, b)
}
