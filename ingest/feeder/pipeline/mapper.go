package pipeline

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Mapper makes the plans of a feed, and the digests by which a cursor recognizes them.
type Mapper struct {
	o      *Options
	record *record.Record
	warn   *Warnings

	query     string                    // of all rows
	mapping   string                    // the text of Map
	digest    string                    // of the definition
	keyTag    string                    // see Plan
	aliases   map[string]string         // the name under which a column is read, by its name in the source
	footprint atomic.Pointer[footprint] // of the last plan
	lead      atomic.Pointer[leadLimit] // It is nil while the table has no retention.

	markerDenial atomic.Pointer[error] // It is nil until withoutMarker has found a denial.
}

// init checks the options that decide how rows are read.
func (m *Mapper) init() (err error) {
	o := m.o
	if m.query, err = o.Database.Statement(o.From, o.Mapping.Form().Query); err != nil {
		return err
	}
	mapping, err := dataset.MappingText(o.Map)
	if err != nil {
		return err
	}
	if err := o.Validate(); err != nil {
		return err
	}
	if _, key := o.Mapping.SubjectColumn(); o.References != "" && key("1") != "1" {
		return fmt.Errorf("the subject column has IDs, so pad and prefix belong to the feed %s", o.References)
	}
	m.mapping = string(mapping)
	m.digest = Digest(o.Database.String(), m.query, m.mapping+o.Alias, o.Words)
	m.aliases, err = parseAliases(o.Alias)
	return err
}

// NewPlan returns the plan of some columns. Once a feed has a copy, it ignores new columns that it
// cannot use. A configured feed ignores those that are no numbers from the start.
func (m *Mapper) NewPlan(ctx context.Context, columns []sqldb.Column) (*Plan, error) {
	table, err := m.o.Table(ctx)
	if err != nil {
		return nil, err
	}
	p, err := m.choosePlan(table, columns)
	if table.Number == 0 && !m.o.Create {
		err = withoutTable(table.Name, p, err)
	}
	if err != nil {
		return nil, err
	}
	if p.HasReports() && m.o.DatedBy == "" {
		catalog, err := m.record.Catalog(ctx)
		if err != nil {
			return nil, err
		}
		m.guardRatios(p, importer.RatiosIn(&p.table, catalog.Tables))
	}
	m.noteRetention(&table)
	p.ordered = !p.IsLong() && ordersBeyond(m.query, p.Names(p.Key))
	m.footprint.Store(new(m.footprintOf(p)))
	return p, nil
}

// SubjectPlan returns a plan that has only the column of subjects. It needs no query of the source,
// so it spells the subjects of a stage's rows even while the feed's own rows cannot be read.
func (m *Mapper) SubjectPlan(ctx context.Context) (*Plan, error) {
	table, err := m.o.Table(ctx)
	if err != nil {
		return nil, err
	}
	c, err := dataset.NewSubjectConverter(dataset.SourceOptions{Name: m.o.Database.String(), Table: table, Mapping: m.o.Mapping})
	if err != nil {
		return nil, err
	}
	name, _ := m.o.Mapping.SubjectColumn()
	field := sqldb.Column{Name: name}
	for column, readAs := range m.aliases {
		if readAs == name {
			field.Name = column
		}
	}
	return &Plan{Converter: c, table: table, Fields: []sqldb.Column{field}, subject: []int{0}, refersByText: m.o.References != ""}, nil
}

// withoutTable returns the error of a plan for a table that does not exist and may not be created.
// Only a feed of subjects can do without its table.
func withoutTable(name string, p *Plan, err error) error {
	cause := fmt.Sprintf("there is no table %q; -create creates it, and -table names another table", name)
	switch {
	case err != nil:
		return fmt.Errorf("%w; if the rows are reports: %s", err, cause)
	case p.HasReports():
		return fault.Stopf("%s", cause)
	}
	return nil
}

func (m *Mapper) choosePlan(table protocol.Table, columns []sqldb.Column) (*Plan, error) {
	known := m.record.Known()
	p, err := m.planWithout(table, columns, nil)
	if err == nil && p.digest() == known.Columns || known.Compared == 0 && !m.record.Policy.IgnoresTexts {
		return p, err
	}
	if m.o.Members && (err == nil || known.Definition != m.digest) { // an unknown column may hold the days
		return p, err
	}
	texts, numbers := m.strangers(&table, columns, known)
	if p, err = m.planWithout(table, columns, texts); err != nil {
		// A column that was renamed is not new: ignoring it would delete its values.
		narrow, failed := m.planWithout(table, columns, slices.Concat(texts, numbers))
		if failed != nil || narrow.digest() != known.Columns {
			return nil, m.withAliasHint(err)
		}
		p = narrow
		m.warn.Once(fmt.Sprintf("ignoring the new columns %q: %v", numbers, err))
	}
	for _, name := range texts {
		m.warn.Once(fmt.Sprintf("ignoring the column %s, which is not a number; map it, or list it under ignore", name))
	}
	return p, nil
}

// strangers returns the columns that nothing gives a use.
func (m *Mapper) strangers(table *protocol.Table, columns []sqldb.Column, known *record.Cursor) (texts, numbers []string) {
	var names []string
	for _, c := range columns {
		names = append(names, m.ReadAs(c.Name))
	}
	tags := m.tagColumns(names)
	for _, c := range columns {
		c.Name = m.ReadAs(c.Name)
		added := known.Definition == m.digest && slices.Contains(descriptiveColumns, c.Name) && !slices.Contains(known.Described, c.Name) &&
			!m.o.Mapping.Mentions(c.Name)
		switch {
		case c.Name == m.o.Watermark || c.Name == m.o.ID || c.Name == m.o.StopOn || tags[c.Name] != "":
		case m.o.Members && (m.o.Mapping.Mentions(c.Name) || dataset.IsMemberColumn(c.Name)):
		case m.o.Members: // it is ignored only if no other column has vanished
			numbers = append(numbers, c.Name)
		case m.o.Mapping.Expects(c.Name, table) && !added:
		case c.Kind.IsNumber():
			numbers = append(numbers, c.Name)
		default:
			texts = append(texts, c.Name)
		}
	}
	return texts, numbers
}

func (m *Mapper) tags() (names []string) {
	for name := range strings.SplitSeq(m.o.Tags, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// tagColumns returns the kinds of the feed's tags by their columns. A tag has the name of its
// column, except that alias.NAME is read from the column NAME unless a column has the whole name.
func (m *Mapper) tagColumns(columns []string) map[string]string {
	kinds := map[string]string{}
	for _, kind := range m.tags() {
		column := kind
		if !slices.Contains(columns, kind) {
			column = strings.TrimPrefix(kind, tagkind.AliasPrefix)
		}
		kinds[column] = kind
	}
	return kinds
}

func (m *Mapper) planWithout(table protocol.Table, columns []sqldb.Column, ignored []string) (*Plan, error) {
	var names []string
	for _, c := range columns {
		names = append(names, m.ReadAs(c.Name))
	}
	kinds := m.tagColumns(names)
	for _, name := range append(slices.Sorted(maps.Keys(kinds)), m.o.ID, m.o.StopOn) {
		if name != "" && !slices.Contains(names, name) {
			return nil, fault.Stopf("the source has no column %q%s", name, suggest.Hint(name, slices.Values(names)))
		}
	}
	key, stop := slices.Index(names, m.o.ID), slices.Index(names, m.o.StopOn)
	for i, name := range names {
		if kind, isTag := kinds[name]; isTag {
			names[i] = protocol.TagPrefix + kind
		} else if slices.Contains(ignored, name) || i == stop || i == key && !m.o.Mapping.Mentions(name) {
			names[i] = dataset.Unused
		}
	}
	c, err := dataset.NewConverter(names, m.o.Watermark, dataset.SourceOptions{Name: m.o.Database.String(), Table: table,
		Create: m.o.Create, Mapping: m.o.Mapping, Names: files.OpenNames})
	if err != nil {
		return nil, fault.Stop(err)
	}
	p := &Plan{Converter: c, table: table, Fields: columns, Mapped: c.Used(), Key: c.Identity(), names: names, filled: slices.Clone(c.Columns())}
	p.subject, p.lead = c.SubjectFields(), &m.lead
	if m.o.StopOn != "" {
		if err := p.markBy(stop); err != nil {
			return nil, err
		}
	}
	p.refersByText = m.o.References != "" && len(p.subject) == 1 && columns[p.subject[0]].Kind == sqldb.Text
	if m.o.Stage != nil {
		if err := m.o.Stage.Reserve(p); err != nil {
			return nil, err
		}
	}
	if m.o.DatedBy != "" { // a column that is renamed or dropped keeps its history
		if err := c.Cover(&table); err != nil {
			return nil, fault.Stop(err)
		}
	}
	switch {
	case c.IsLong() && table.Amendments == protocol.AmendmentsMerge:
		return nil, fault.Stopf("table %s merges amendments, so single values cannot be changed; set amendments to replace", table.Name)
	case (c.IsLong() || m.o.DatedBy != "") && c.Attributes().Set != 0:
		return nil, fault.Stopf("rows in long format or with dated-by cannot also describe their subjects; ignore columns such as name, and " +
			"feed them separately")
	case m.o.DatedBy != "" && (len(p.Key) != 1 || table.Keep != ""):
		return nil, fault.Stopf("dated-by needs one row per subject, and a table without retention")
	case m.o.ID == "":
	case c.HasReports() || c.Attributes().Effective.Given:
		return nil, fault.Stopf("id needs one row per subject, without dates")
	default:
		p.Mapped, p.Key, p.keyTag = append(p.Mapped, key), []int{key}, m.keyTag
	}
	return p, nil
}

// note records in a cursor how the table was read.
func (m *Mapper) note(c *record.Cursor, p *Plan) {
	c.Definition, c.Columns, c.Described = m.digest, p.digest(), descriptiveColumns
	c.Roles, c.Footprint = p.roles(), string(m.footprintOf(p))
	if p.HasReports() {
		c.Described = slices.DeleteFunc(p.mappedNames(), func(name string) bool { return !slices.Contains(descriptiveColumns, name) })
	}
}

// Fingerprint identifies everything that decides which record a source row becomes.
func (m *Mapper) Fingerprint(p *Plan, more ...string) string {
	h, indicators := sha256.New(), p.Columns()
	if p.IsLong() {
		indicators = nil // rows add them
	}
	if m.record.Policy.FingerprintsKeys {
		more = append(more, m.o.ID, m.o.References, m.o.Tags, m.o.DatedBy)
	}
	if m.o.Members {
		more = append(more, "members", m.o.MemberDays.From, m.o.MemberDays.To)
	}
	if days := m.o.MemberDays; days.Through+days.AsOf != "" {
		more = append(more, days.Through, days.AsOf)
	}
	if m.o.Stage != nil {
		more = append(more, m.o.Stage.Fingerprint())
	}
	if m.o.DatedBy != "" && !m.o.Backfill {
		more = append(more, "no "+record.BackfillKey)
	}
	if m.o.HideMissing {
		more = append(more, record.HideMissingKey)
	}
	if zone := p.table.MarketZone; zone != "" {
		more = append(more, zone)
	}
	fmt.Fprintf(h, "%q %q %q %q %q", m.query, m.mapping+m.o.Alias, m.o.Words, indicators, more)
	for _, i := range p.Mapped {
		fmt.Fprintf(h, " %q %d", p.Fields[i].Name, p.Fields[i].Kind)
	}
	return hex.EncodeToString(h.Sum(nil)[:10])
}

func (m *Mapper) footprintOf(p *Plan) footprint {
	if p.HasReports() {
		return ""
	}
	form, mapped := ofInitialValues, p.Attributes()
	if m.o.Members {
		form = ofMemberships
	} else if mapped.Effective.Given {
		form = ofVersions
	}
	digests := members.Columns(&mapped)
	for i, column := range digests {
		digests[i] = roleDigest(column)
	}
	if len(digests) > maxFootprint {
		digests = []string{anyColumn}
	}
	return footprint(string(form) + strings.Join(digests, ""))
}

// ReadAs returns the name under which a column of the source is read.
func (m *Mapper) ReadAs(column string) string { return cmp.Or(m.aliases[column], column) }

// aliasOption spells the option that maps a new name to an old name, and keeps the present aliases.
func (m *Mapper) aliasOption(old string) string {
	return m.record.Policy.Option("alias", strings.TrimPrefix(m.o.Alias+",NEW="+old, ","))
}

// withAliasHint adds the remedies for a changed source to the error of a mapping that has worked.
func (m *Mapper) withAliasHint(err error) error {
	if m.record.Known().Definition != m.digest {
		return err
	}
	return fmt.Errorf("%w; if a column was renamed, map its new name with %s; if it was dropped, list it only under ignore",
		fault.OfColumn(err), m.aliasOption("OLD"))
}

// parseAliases reads record.Definition.Alias.
func parseAliases(text string) (map[string]string, error) {
	aliases := map[string]string{}
	if text == "" {
		return aliases, nil
	}
	for pair := range strings.SplitSeq(text, ",") {
		column, name, _ := strings.Cut(pair, "=")
		column, name = strings.TrimSpace(column), strings.TrimSpace(name)
		if column == "" || name == "" || aliases[column] != "" {
			return nil, fmt.Errorf("alias %q: expected NEW=OLD once for each column, such as last_price=last", pair)
		}
		aliases[column] = name
	}
	return aliases, nil
}
