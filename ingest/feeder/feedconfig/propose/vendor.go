package propose

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// vendorTable is a table that has the columns of a known vendor. Its section comes from the
// vendor's mapping, and no name is guessed at.
type vendorTable struct {
	*vendors.Vendor
	table *schema.Table
	roles map[string][]vendorColumn // by option
}

// vendorColumn is a column of the table that has a role in the mapping.
type vendorColumn struct {
	*schema.Column
	part string
}

// vendorOf returns nil for a table of no known vendor, or one that a feed cannot read as it is.
func vendorOf(t *schema.Table) *vendorTable {
	var names []string
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	known := vendors.Recognize(names)
	if known == nil || known.NeedsSubject || known.Mapping.IsLong() {
		return nil
	}
	v := &vendorTable{Vendor: known, table: t, roles: map[string][]vendorColumn{}}
	for _, role := range known.Mapping.Roles() {
		if c := t.Find(func(c *schema.Column) bool { return strings.EqualFold(c.Name, role.Column) }); c != nil {
			v.roles[role.Option] = append(v.roles[role.Option], vendorColumn{c, role.Part})
		} else if role.Option == "subject" || role.Option == "date" {
			return nil
		}
	}
	if v.roles["subject"] == nil {
		return nil
	}
	return v
}

func (v *vendorTable) subject() *schema.Column { return v.roles["subject"][0].Column }

// isList reports whether the rows describe subjects.
func (v *vendorTable) isList() bool { return v.roles["date"] == nil }

// addVendorSubjects makes a vendor's list of stocks the table of subjects, unless the user or the
// application's own prices name another table. It reports whether it did.
func (p *proposal) addVendorSubjects(wanted *schema.Table) (choice string, found bool) {
	if l := priceLink(p.tables, nil); wanted == nil && l != nil && vendorOf(l.From) == nil {
		wanted = l.To
	}
	for _, t := range p.tables {
		if v := vendorOf(t); v != nil && v.isList() && (wanted == nil || wanted == t) {
			p.family = &family{table: t, id: []*schema.Column{v.subject()}, paths: map[*schema.Table][]*schema.Link{t: nil}}
			p.addVendor(v)
			return fmt.Sprintf("The subjects are the rows of %s, %s. -subjects chooses another table.", t.Name, v.Title), true
		}
	}
	return "", false
}

// addVendor proposes the feed of a vendor's table.
func (p *proposal) addVendor(v *vendorTable) {
	r := &rows{section: p.newSection(v.table, v.table.Bare), tables: p.tables}
	p.sections = append(p.sections, r.section)
	for _, c := range v.table.Columns { // the mapping reads an empty text as no date
		if slices.Equal(c.Blanks(), []string{""}) {
			c.Dates.Blanks = nil
		}
	}
	r.note("The columns are those of %s. %s", v.Title, v.Note)
	r.set("map", v.Name, "")
	r.withdraws = !v.isList()
	r.filter(r.q.Base)
	_, key := v.Mapping.SubjectColumn()
	if l := p.family.linkOf(v.table); l != nil && p.family.feed != "" && key("1") == "1" {
		r.refer(p.family, p.family.reach(r.q, r.q.Base, l))
	} else {
		r.identity, r.spell = r.q.Base.Columns([]*schema.Column{v.subject()}), key
		r.set("subject", r.output(r.identity[0], "")+v.roles["subject"][0].part, "")
	}
	if !v.isList() {
		v.addDates(r)
	}
	v.addColumns(r)
	if !v.isList() {
		r.dropRepeats()
	}
}

// dropRepeats handles rows that share an identity. Equal rows, as a repeated load leaves them,
// count once. Rows that differ raise a question.
func (r *rows) dropRepeats() {
	switch {
	case r.q.IsUnique(r.identity) || !r.probes.Duplicates(r.q, r.identity...).Found:
	case r.probes.Conflicts(r.q, r.identity...).RuledOut():
		r.q.Distinct = true
		r.note("Some rows are there twice, so a query selects each once. Without the repeats, the table could be read directly, which costs less.")
	default:
		r.ask("rows of %s share their subject, dates and type. Which of these rows should be fed?", r.table().Name)
	}
}

// addDates spells out the dates, and adds them and the report type to the identity of rows.
func (v *vendorTable) addDates(of *rows) {
	r := &reports{rows: of}
	var dates []field
	for _, option := range []string{"date", "declare-date", "report-type", ""} {
		var names []string
		for _, c := range v.roles[option] {
			f := field{Expr: r.q.Base.Column(c.Column), name: c.Name, via: c.Column}
			if !r.selects(f.Expr) {
				r.output(f.Expr, c.Name)
			}
			r.identity, names = append(r.identity, f.Expr), append(names, c.Name+c.part)
			if strings.HasSuffix(option, "date") && c.part == "" {
				dates = append(dates, f)
			}
			if option == "date" {
				r.date = f
			} else if option == "declare-date" && r.declared == nil {
				r.declared = &f
			}
		}
		if option == "date" || option == "declare-date" && !v.Mapping.HasKnownBy() {
			r.set(option, strings.Join(names, ", "), "")
		}
	}
	r.addLayout(dates...)
	// The vendor vouches for its rows, so an inconclusive probe raises no question.
	if r.probes.Nulls(r.q, r.date.Expr).Found {
		r.provePresent(r.date)
	}
	var described protocol.Table
	if v.Mapping.Describe(&described); described.Cadence != protocol.CadenceUnknown {
		r.set("cadence", described.Cadence.String(), "")
	} else {
		r.addCadence(described.Series != "")
	}
	r.noteClock()
}

// addColumns selects the attributes and the numbers. A loader such as pandas gives a column the
// type of text if its first rows are empty, so the values decide about such a column.
func (v *vendorTable) addColumns(r *rows) {
	var texts []*schema.Column
	values := valuesOf(v.table)
	for _, c := range v.table.Columns {
		e := r.q.Base.Column(c)
		switch use := v.Mapping.UseOf(c.Name); {
		case r.selects(e) || c == v.subject():
		case use == dataset.UseField:
			r.output(e, c.Name)
		case use == dataset.UseValue && isNumber(c),
			use == dataset.UseOwnName && slices.Contains(values, c) && !colkind.Pattern("index").MatchString(c.Name):
			r.outputAs(query.Number(e), c.Name)
		case (use == dataset.UseValue || use == dataset.UseOwnName) && isText(c):
			texts = append(texts, c)
		}
	}
	var omitted []*schema.Column
	for i, sample := range r.probes.Head(r.q, r.q.Base.Columns(texts)) {
		c, isWord := texts[i], func(text string) bool {
			_, err := strconv.ParseFloat(text, 64)
			return err != nil && !colkind.IsMissing(text)
		}
		switch {
		case slices.ContainsFunc(sample, isWord):
		case v.Mapping.UseOf(c.Name) == dataset.UseValue:
			r.output(r.q.Base.Column(c), c.Name)
		case len(sample) > 0:
			omitted = append(omitted, c)
		}
	}
	if names := columnNames(omitted); names != "" {
		r.check("these columns are not fed, since their type is text. If they have figures, change it to a number: %s.", names)
	}
}
