package feed

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/files"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrNoTable is wrapped by Options.Table if the table does not exist and cannot be created.
var ErrNoTable = errors.New("the feed has no table")

// plan says how the columns of the source become records.
type plan struct {
	*dataset.Converter
	table    protocol.Table
	columns  []sqldb.Column
	used     []int
	identity []int
	keyTag   string // of a feed with an ID column, whose identity is that column; otherwise ""
}

// descriptiveColumns are the canonical columns that an application may well add to its reports with
// another meaning.
var descriptiveColumns = []string{"name", "status", "category", "topics", "period", "listing_date", "effective"}

// newPlan returns the plan of some columns. Once a feed has a copy, it ignores new columns that it
// cannot use. A configured feed ignores those that are no numbers from the start.
func (f *Feeder) newPlan(ctx context.Context, columns []sqldb.Column) (*plan, error) {
	table, err := f.o.Table(ctx)
	if errors.Is(err, ErrNoTable) {
		return nil, stopError{err}
	} else if err != nil {
		return nil, err
	}
	known := f.known.Load()
	p, err := f.planWithout(table, columns, nil)
	if err == nil && p.digest() == known.Columns || known.Compared == 0 && !f.o.configured() {
		return p, err
	}
	texts, numbers := f.strangers(&table, columns, known)
	if p, err = f.planWithout(table, columns, texts); err != nil {
		// A column that was renamed is not new: ignoring it would delete its values.
		narrow, failed := f.planWithout(table, columns, slices.Concat(texts, numbers))
		if failed != nil || narrow.digest() != known.Columns {
			return nil, err
		}
		p = narrow
		f.warnOnce(fmt.Sprintf("ignoring the new columns %q: %v", numbers, err))
	}
	for _, name := range texts {
		f.warnOnce(fmt.Sprintf("ignoring the column %s, which is not a number; map it, or list it under ignore", name))
	}
	return p, nil
}

// strangers returns the columns that nothing gives a use.
func (f *Feeder) strangers(table *protocol.Table, columns []sqldb.Column, known *cursor) (texts, numbers []string) {
	for _, c := range columns {
		added := known.Definition == f.digest() && slices.Contains(descriptiveColumns, c.Name) && !slices.Contains(known.Described, c.Name) &&
			!f.o.Mapping.Mentions(c.Name)
		switch {
		case c.Name == f.o.Watermark || c.Name == f.o.ID || slices.Contains(f.tags(), c.Name):
		case f.o.Mapping.Expects(c.Name, table) && !added:
		case c.Kind.IsNumber():
			numbers = append(numbers, c.Name)
		default:
			texts = append(texts, c.Name)
		}
	}
	return texts, numbers
}

func (f *Feeder) tags() (names []string) {
	for name := range strings.SplitSeq(f.o.Tags, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func (f *Feeder) planWithout(table protocol.Table, columns []sqldb.Column, ignored []string) (*plan, error) {
	var names []string
	for _, c := range columns {
		names = append(names, c.Name)
	}
	for _, name := range append(f.tags(), f.o.ID) {
		if name != "" && !slices.Contains(names, name) {
			return nil, stopf("the source has no column %q%s", name, suggest.Hint(name, slices.Values(names)))
		}
	}
	key := slices.Index(names, f.o.ID)
	for i, name := range names {
		if slices.Contains(f.tags(), name) {
			names[i] = protocol.TagPrefix + name
		} else if slices.Contains(ignored, name) || i == key && !f.o.Mapping.Mentions(name) {
			names[i] = dataset.Unused
		}
	}
	c, err := dataset.NewConverter(names, f.o.Watermark, dataset.SourceOptions{Name: f.o.Database.String(), Table: table,
		Create: f.o.Create, Mapping: f.o.Mapping, Names: files.OpenNames})
	if err == nil && f.o.DatedBy != "" {
		err = c.Cover(&table) // a column that is renamed or dropped keeps its history
	}
	if err != nil {
		return nil, stopError{err}
	}
	p := &plan{Converter: c, table: table, columns: columns, used: c.Used(), identity: c.Identity()}
	switch {
	case c.IsLong() && table.Amendments == protocol.AmendmentsMerge:
		return nil, stopf("table %s merges amendments, so single values cannot be changed; set amendments to replace", table.Name)
	case (c.IsLong() || f.o.DatedBy != "") && c.Attributes().Set != 0:
		return nil, stopf("rows in long format or with dated-by cannot also describe their subjects; ignore columns such as name, and " +
			"feed them separately")
	case f.o.DatedBy != "" && (len(p.identity) != 1 || table.Keep != ""):
		return nil, stopf("dated-by needs one row per subject, and a table without retention")
	case f.o.ID == "":
	case c.HasReports() || c.Attributes().Effective.Given:
		return nil, stopf("id needs one row per subject, without dates")
	default:
		p.used, p.identity, p.keyTag = append(p.used, key), []int{key}, f.directory.keyTag()
	}
	return p, nil
}

// names returns the names of some columns.
func (p *plan) names(fields []int) (names []string) {
	for _, i := range fields {
		names = append(names, p.columns[i].Name)
	}
	return names
}

// attributes returns those that the rows can set.
func (p *plan) attributes() protocol.SubjectUpdate {
	u := p.Attributes()
	if p.keyTag != "" {
		u.Set, u.Tags = u.Set|protocol.FieldTags, append(u.Tags, protocol.Tag{Kind: p.keyTag})
	}
	return u
}

func digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:6])
}

func (p *plan) digest() string { return digest(p.names(p.used)) }

func (f *Feeder) digest() string { return digest(f.o.Database.String(), f.query, f.mapping, f.o.Words) }

// note records in a cursor how the table was read.
func (f *Feeder) note(c *cursor, p *plan) {
	c.Definition, c.Columns, c.Described = f.digest(), p.digest(), descriptiveColumns
	if p.HasReports() {
		c.Described = slices.DeleteFunc(p.names(p.used), func(name string) bool { return !slices.Contains(descriptiveColumns, name) })
	}
}

// describe returns the plan of the source without reading its rows.
func (f *Feeder) describe(ctx context.Context) (*plan, error) {
	r, err := f.read(ctx, sqldb.Query{SQL: f.subquery() + " LIMIT 0"})
	if err != nil {
		return nil, err
	}
	r.close()
	return r.plan, nil
}

// subquery returns the query of all rows in a form that takes further clauses. The line break ends
// a trailing comment.
func (f *Feeder) subquery() string { return "SELECT * FROM (" + f.query + "\n) AS feed_source" }

// destination returns the table of the feed's record.
func (p *plan) destination() string {
	if p.HasReports() {
		return p.table.Name
	}
	return ""
}

// fingerprint identifies everything that decides which record a source row becomes.
func (f *Feeder) fingerprint(p *plan, more ...string) string {
	h, indicators := sha256.New(), p.Columns()
	if p.IsLong() {
		indicators = nil // rows add them
	}
	if f.o.configured() {
		more = append(more, f.o.ID, f.o.References, f.o.Tags, f.o.DatedBy)
	}
	fmt.Fprintf(h, "%q %q %q %q %q", f.query, f.mapping, f.o.Words, indicators, more)
	for _, i := range p.used {
		fmt.Fprintf(h, " %q %d", p.columns[i].Name, p.columns[i].Kind)
	}
	return hex.EncodeToString(h.Sum(nil)[:10])
}

// convert is Convert with an error that names the row by its identity: a row number means nothing
// in a database.
func (p *plan) convert(row *dataset.Row, rec *dataset.Record) *dataset.RowError {
	err := p.Convert(row, rec)
	if err == nil && p.keyTag != "" {
		err = p.identify(row, rec)
	}
	if err == nil {
		return nil
	}
	bad, _ := errors.AsType[*dataset.RowError](err) // there is no other kind
	if !bad.Skip {
		var parts []string
		for _, i := range p.identity {
			parts = append(parts, fmt.Sprintf("%s=%.60q", p.columns[i].Name, row.Fields[i]))
		}
		bad.Reason = fmt.Errorf("%w; the row has %s", bad.Reason, strings.Join(parts, ", "))
	}
	return bad
}
