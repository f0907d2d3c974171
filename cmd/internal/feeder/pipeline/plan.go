package pipeline

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/files"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Plan says how the columns of the source become records.
type Plan struct {
	*dataset.Converter
	table  protocol.Table
	Fields []sqldb.Column // of the source
	Mapped []int          // the fields that are used
	Key    []int          // the fields that identify a row
	keyTag string         // of a feed with an ID column, whose identity is that column; otherwise ""

	names  []string // under which the fields are read
	filled []string // the indicators that fields have values for
	lost   []string // see Inspect

	subject      []int // the fields that have the subject
	ordered      bool  // of the rows that share an identity, the last one wins: see ordersBeyond
	refersByText bool  // the only such field has IDs that are text or bytes

	Reserved []int // the places in Columns of the indicators of the feed's Stage
}

// descriptiveColumns are the canonical columns that an application may well add to its reports with
// another meaning.
var descriptiveColumns = []string{"name", "status", "category", "topics", "period", "listing_date", "effective"}

// NewPlan returns the plan of some columns. Once a feed has a copy, it ignores new columns that it
// cannot use. A configured feed ignores those that are no numbers from the start.
func (f *Feed) NewPlan(ctx context.Context, columns []sqldb.Column) (*Plan, error) {
	p, err := f.choosePlan(ctx, columns)
	if err == nil {
		p.ordered = !p.IsLong() && ordersBeyond(f.query, p.Names(p.Key))
		f.sharing.footprint.Store(new(f.footprintOf(p)))
	}
	return p, err
}

func (f *Feed) choosePlan(ctx context.Context, columns []sqldb.Column) (*Plan, error) {
	table, err := f.Table(ctx)
	if err != nil {
		return nil, err
	}
	known := f.Record.Known()
	p, err := f.planWithout(table, columns, nil)
	if err == nil && p.digest() == known.Columns || known.Compared == 0 && !f.Policy.IgnoresTexts {
		return p, err
	}
	if f.Members && (err == nil || known.Definition != f.digest) { // an unknown column may hold the days
		return p, err
	}
	texts, numbers := f.strangers(&table, columns, known)
	if p, err = f.planWithout(table, columns, texts); err != nil {
		// A column that was renamed is not new: ignoring it would delete its values.
		narrow, failed := f.planWithout(table, columns, slices.Concat(texts, numbers))
		if failed != nil || narrow.digest() != known.Columns {
			return nil, f.withAliasHint(err)
		}
		p = narrow
		f.Warn.Once(fmt.Sprintf("ignoring the new columns %q: %v", numbers, err))
	}
	for _, name := range texts {
		f.Warn.Once(fmt.Sprintf("ignoring the column %s, which is not a number; map it, or list it under ignore", name))
	}
	return p, nil
}

// strangers returns the columns that nothing gives a use.
func (f *Feed) strangers(table *protocol.Table, columns []sqldb.Column, known *record.Cursor) (texts, numbers []string) {
	for _, c := range columns {
		c.Name = f.ReadAs(c.Name)
		added := known.Definition == f.digest && slices.Contains(descriptiveColumns, c.Name) && !slices.Contains(known.Described, c.Name) &&
			!f.Mapping.Mentions(c.Name)
		switch {
		case c.Name == f.Watermark || c.Name == f.ID || slices.Contains(f.tags(), c.Name):
		case f.Members && (f.Mapping.Mentions(c.Name) || dataset.IsMemberColumn(c.Name)):
		case f.Members: // it is ignored only if no other column has vanished
			numbers = append(numbers, c.Name)
		case f.Mapping.Expects(c.Name, table) && !added:
		case c.Kind.IsNumber():
			numbers = append(numbers, c.Name)
		default:
			texts = append(texts, c.Name)
		}
	}
	return texts, numbers
}

func (f *Feed) tags() (names []string) {
	for name := range strings.SplitSeq(f.Tags, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func (f *Feed) planWithout(table protocol.Table, columns []sqldb.Column, ignored []string) (*Plan, error) {
	var names []string
	for _, c := range columns {
		names = append(names, f.ReadAs(c.Name))
	}
	for _, name := range append(f.tags(), f.ID) {
		if name != "" && !slices.Contains(names, name) {
			return nil, fault.Stopf("the source has no column %q%s", name, suggest.Hint(name, slices.Values(names)))
		}
	}
	key := slices.Index(names, f.ID)
	for i, name := range names {
		if slices.Contains(f.tags(), name) {
			names[i] = protocol.TagPrefix + name
		} else if slices.Contains(ignored, name) || i == key && !f.Mapping.Mentions(name) {
			names[i] = dataset.Unused
		}
	}
	c, err := dataset.NewConverter(names, f.Watermark, dataset.SourceOptions{Name: f.Database.String(), Table: table,
		Create: f.Create, Mapping: f.Mapping, Names: files.OpenNames})
	if err != nil {
		return nil, fault.Stop(err)
	}
	p := &Plan{Converter: c, table: table, Fields: columns, Mapped: c.Used(), Key: c.Identity(), names: names, filled: slices.Clone(c.Columns())}
	p.subject = c.SubjectFields()
	p.refersByText = f.References != "" && len(p.subject) == 1 && columns[p.subject[0]].Kind == sqldb.Text
	if f.Stage != nil {
		if err := f.Stage.Reserve(p); err != nil {
			return nil, err
		}
	}
	if f.DatedBy != "" { // a column that is renamed or dropped keeps its history
		if err := c.Cover(&table); err != nil {
			return nil, fault.Stop(err)
		}
	}
	switch {
	case c.IsLong() && table.Amendments == protocol.AmendmentsMerge:
		return nil, fault.Stopf("table %s merges amendments, so single values cannot be changed; set amendments to replace", table.Name)
	case (c.IsLong() || f.DatedBy != "") && c.Attributes().Set != 0:
		return nil, fault.Stopf("rows in long format or with dated-by cannot also describe their subjects; ignore columns such as name, and " +
			"feed them separately")
	case f.DatedBy != "" && (len(p.Key) != 1 || table.Keep != ""):
		return nil, fault.Stopf("dated-by needs one row per subject, and a table without retention")
	case f.ID == "":
	case c.HasReports() || c.Attributes().Effective.Given:
		return nil, fault.Stopf("id needs one row per subject, without dates")
	default:
		p.Mapped, p.Key, p.keyTag = append(p.Mapped, key), []int{key}, f.Keys.directory.KeyTag()
	}
	return p, nil
}

// Target returns the table that the plan fills. The caller must not change it.
func (p *Plan) Target() *protocol.Table { return &p.table }

// Names returns the names of some columns.
func (p *Plan) Names(fields []int) (names []string) {
	for _, i := range fields {
		names = append(names, p.Fields[i].Name)
	}
	return names
}

// attributes returns those that the rows can set.
func (p *Plan) attributes() protocol.SubjectUpdate {
	u := p.Attributes()
	if p.keyTag != "" {
		u.Set, u.Tags = u.Set|protocol.FieldTags, append(u.Tags, protocol.Tag{Kind: p.keyTag})
	}
	return u
}

// Digest returns a short hash of some values, for a cursor.
func Digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:6])
}

func (p *Plan) digest() string { return Digest(p.Names(p.Mapped)) }

// note records in a cursor how the table was read.
func (f *Feed) note(c *record.Cursor, p *Plan) {
	c.Definition, c.Columns, c.Described = f.digest, p.digest(), descriptiveColumns
	c.Roles, c.Footprint = p.roles(), string(f.footprintOf(p))
	if p.HasReports() {
		c.Described = slices.DeleteFunc(p.mappedNames(), func(name string) bool { return !slices.Contains(descriptiveColumns, name) })
	}
}

// Describe returns the plan of the source without reading its rows.
func (f *Feed) Describe(ctx context.Context) (*Plan, error) {
	r, err := f.Read(ctx, source.Query{NoRows: true})
	if err != nil {
		return nil, err
	}
	r.Close()
	return r.Plan, nil
}

// Destination returns the table of the feed's record.
func (p *Plan) Destination() string {
	if p.HasReports() {
		return p.table.Name
	}
	return ""
}

// Fingerprint identifies everything that decides which record a source row becomes.
func (f *Feed) Fingerprint(p *Plan, more ...string) string {
	h, indicators := sha256.New(), p.Columns()
	if p.IsLong() {
		indicators = nil // rows add them
	}
	if f.Policy.FingerprintsKeys {
		more = append(more, f.ID, f.References, f.Tags, f.DatedBy)
	}
	if f.Members {
		more = append(more, "members", f.MemberDays.From, f.MemberDays.To)
	}
	if f.Stage != nil {
		more = append(more, f.Stage.Fingerprint())
	}
	if f.HideMissing {
		more = append(more, record.HideMissingKey)
	}
	if zone := p.table.MarketZone; zone != "" {
		more = append(more, zone)
	}
	fmt.Fprintf(h, "%q %q %q %q %q", f.query, f.mapping+f.Alias, f.Words, indicators, more)
	for _, i := range p.Mapped {
		fmt.Fprintf(h, " %q %d", p.Fields[i].Name, p.Fields[i].Kind)
	}
	return hex.EncodeToString(h.Sum(nil)[:10])
}

// convert is Convert with an error that names the row by its identity: a row number means nothing
// in a database.
func (p *Plan) convert(row *dataset.Row, rec *dataset.Record) *dataset.RowError {
	err := p.Convert(row, rec)
	if err == nil && p.keyTag != "" {
		err = p.identify(row, rec)
	} else if err == nil {
		err = p.ReadMembership(row, rec)
	}
	if err == nil {
		return nil
	}
	bad, _ := errors.AsType[*dataset.RowError](err) // there is no other kind
	if !bad.Skip {
		var parts []string
		for _, i := range p.Key {
			parts = append(parts, fmt.Sprintf("%s=%.60q", p.Fields[i].Name, row.Fields[i]))
		}
		bad.Reason = fmt.Errorf("%w; the row has %s", bad.Reason, strings.Join(parts, ", "))
	}
	return bad
}
