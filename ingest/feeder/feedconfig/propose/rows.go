package propose

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// rows is the section of a table whose rows belong to subjects.
type rows struct {
	*section
	tables []*schema.Table  // that may be joined
	owner  []*schema.Column // that say whose a row is; nil = a header does
	header *query.Source    // the parent that has the subject, such as the filing of a line; nil = none
	fields []field          // that may have dates, types and names of indicators or topics
}

// field is a column of a table, or the column that one of its links stands for.
type field struct {
	query.Expr
	name  string
	via   *schema.Column // the column of the table or its header
	keyed bool           // that column is part of a key
	link  *schema.Link   // nil = none
}

// attach selects the subject of each row, and reports whether there is one.
func (r *rows) attach(f *family) bool {
	from, l := r.q.Base, f.linkOf(r.table())
	if l == nil {
		at := slices.IndexFunc(r.table().Links, func(up *schema.Link) bool {
			return up.To != up.From && slices.Contains(r.tables, up.To) && f.linkOf(up.To) != nil && (up.InKey() || up.Columns[0].NotNull)
		})
		if at < 0 {
			return r.attachByName(f)
		}
		up := r.table().Links[at]
		r.header = r.q.Join(up.To, up.Targets, from.Columns(up.Columns))
		r.filter(r.header)
		from, l = r.header, f.linkOf(up.To)
	} else {
		r.owner = l.Columns
	}
	if !isMainLink(l) {
		r.ask("%s refers to %s more than once. Is %s the subject of a row?", l.From.Name, l.To.Name, columnNames(l.Columns))
	}
	r.refer(f, f.reach(r.q, from, l))
	return true
}

func (r *rows) refer(f *family, id []query.Expr) {
	r.setSubject(id, noun(f.table)+"_id")
	r.set("references", f.feed, "")
	r.ask("%s", f.doubt)
}

func (r *rows) setSubject(parts []query.Expr, name string) {
	for _, part := range parts {
		if r.enabled() && r.probes.Nulls(r.q, part).Found {
			r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", part))
		}
	}
	r.identity = parts
	r.set("subject", r.output(r.q.Composite(parts), name), "")
}

// attachByName handles a table from which no link leads to the subjects.
func (r *rows) attachByName(f *family) bool {
	t := r.table()
	if f.hasRates(t) {
		r.attachRates()
		return true
	}
	var own []field
	for _, c := range t.Columns {
		// An ID without a foreign key may refer to anything.
		if canBeKey(c) && (!colkind.Words("id").Ends(c.Name) || colkind.Names("subject-key").Has(c.Name)) {
			keyed := t.InKey(c) || f.table != nil && c == tickerOf(t) // The table of subjects is keyed by tickers.
			own = append(own, field{Expr: r.q.Base.Column(c), name: c.Name, via: c, keyed: keyed})
		}
	}
	chosen := r.chooser(own)
	chosen.ChooseSubject()
	if chosen.Subject == nil {
		return r.attachElsewhere(f)
	}
	ticker := own[chosen.Subject.Index].Column
	if chosen.Candidates != nil {
		r.check("which column has the subjects: %s?", roles.Join(chosen.Candidates, " or ", roles.NameOf))
	}
	if f.table != nil && (f.qualified || ticker != tickerOf(t)) {
		r.ask("no key joins %s to %s. Are the values of %s the keys of subjects?", t.Name, f.table.Name, ticker.Name)
	}
	r.owner = []*schema.Column{ticker}
	parts := r.q.Base.Columns(r.owner)
	if venue := t.Find(func(c *schema.Column) bool {
		return colkind.Words("venue").Ends(colkind.Stem(c.Name)) && t.InKey(c, ticker)
	}); venue != nil {
		r.owner = append(r.owner, venue)
		parts = slices.Insert(parts, 0, r.resolve(r.q.Base, venue).Expr)
	}
	r.setSubject(parts, "subject")
	return true
}

// attachElsewhere asks about dated numbers of something else, such as the levels of indexes.
func (r *rows) attachElsewhere(f *family) bool {
	t := r.table()
	refers := func(c *schema.Column) bool {
		return !t.IsUnique(c) && !tellsTime(c) && !colkind.Words("calendar").In(c.Name) &&
			(c.Foreign || colkind.Words("id").Ends(c.Name) || isText(c) && t.InKey(c))
	}
	c := cmp.Or(t.Find(func(c *schema.Column) bool { return refers(c) && t.InKey(c) }), t.Find(refers))
	if c == nil || !isDated(t) {
		return false
	}
	others := "a table of subjects"
	if f.table != nil {
		others = f.table.Name
	}
	r.ask("no key joins %s to %s. Should each %s become a subject?", t.Name, others, colkind.Stem(c.Name))
	r.owner = []*schema.Column{c}
	r.setSubject([]query.Expr{r.resolve(r.q.Base, c).Expr}, "subject")
	return true
}

// resolve returns a column, or the code of the row that it refers to.
func (r *rows) resolve(from *query.Source, c *schema.Column) field {
	f := field{Expr: from.Column(c), name: c.Name, via: c, keyed: from.Table.InKey(c), link: from.Table.LinkOf(c)}
	if l := f.link; l != nil && slices.Contains(r.tables, l.To) && !c.Class.IsTime() {
		if code := codeOf(l.To); code != nil && (code != l.Targets[0] || l.To.Find(isMarker) != nil) {
			f.Expr, f.name = r.q.Follow(from, l).Column(code), linkName(l)
		}
	}
	return f
}

// gather finds the fields. Those of the header count only if the table has no date itself.
func (r *rows) gather(f *family) {
	for _, from := range []*query.Source{r.q.Base, r.header} {
		if from == nil || slices.ContainsFunc(r.matching(field.isDate), func(f field) bool {
			return f.role().MayDisplace() && (f.keyed || f.Class == schema.Date || !f.role().MayBeLoadTime())
		}) {
			return
		}
		for _, c := range from.Table.Columns {
			switch l := from.Table.LinkOf(c); {
			case slices.Contains(r.owner, c) || isMarker(c):
			case l != nil && (f.has(l.To) || l.To == l.From || r.header != nil && l.To == r.header.Table):
			case l != nil && isCalendar(l.To) && !c.Class.IsTime():
				r.gatherCalendar(from, l)
			default:
				r.fields = append(r.fields, r.resolve(from, c))
			}
		}
	}
}

// gatherCalendar adds the day that a link stands for, or the dates and type of its period.
func (r *rows) gatherCalendar(from *query.Source, l *schema.Link) {
	t, joined := l.To, r.q.Follow(from, l)
	add := func(c *schema.Column, name string) {
		r.fields = append(r.fields, field{Expr: joined.Column(c), name: name, via: l.Columns[0], keyed: l.InKey()})
	}
	if !colkind.Words("period-table").Ends(noun(t)) {
		add(cmp.Or(t.Find(func(c *schema.Column) bool { return isDate(c) && t.IsUnique(c) }),
			best(t, colkind.Names("calendar-day"), isDate), t.Find(isDate)), linkName(l))
		return
	}
	for _, c := range t.Columns {
		if isDate(c) || isText(c) && !t.IsUnique(c) {
			add(c, c.Name)
		}
	}
}

func (f field) isDate() bool { return isDate(&schema.Column{Name: f.name, Class: f.Class}) }

func (f field) isText() bool { return f.Class == schema.Text }

// role returns what the schema says about a field, as the chooser of roles takes it.
func (f field) role() *roles.Column {
	c := &roles.Column{Name: f.name, Keyed: f.keyed}
	c.Header, c.Values, c.Kind = f.name, f.Column.Labels, colkind.Label
	if !f.isTyped() {
		c.Layouts = f.Column.Dates.Layouts
	}
	switch {
	case !f.isConfirmed():
		c.Kind = colkind.Empty
	case f.Class.IsTime():
		c.Kind, c.Typed, c.Timed = colkind.Date, f.isTyped(), f.Class != schema.Date
	case f.isText():
		c.Kind = colkind.Text
	case f.Class == schema.Integer && colkind.Names("period-part").Has(f.name):
		c.Kind = colkind.Year
	case f.Class == schema.Integer:
		c.Kind = colkind.Code
	}
	return c
}

// chooser samples some fields. A column has the index of its field.
func (r *rows) chooser(fields []field) *roles.Table {
	t := &roles.Table{Noun: noun(r.table())}
	var sampled []*roles.Column
	var exprs []query.Expr
	values := valuesOf(r.table())
	for i, f := range fields {
		c := f.role()
		c.Index, c.Used = i, r.selects(f.Expr)
		c.Shared = !slices.Contains(r.table().Columns, f.via) || r.table().IsUnique(f.via)
		if slices.Contains(values, f.Column) {
			c.Kind = colkind.Number
		} else if canBeKey(f.Column) && c.Values == nil {
			sampled, exprs = append(sampled, c), append(exprs, f.Expr)
		}
		t.Columns = append(t.Columns, c)
	}
	for i, texts := range r.probes.Head(r.q, exprs) {
		sampled[i].Values = texts
	}
	t.Pairs = func(a, b *roles.Column) [][]string {
		return r.probes.Present(r.q, r.q.Outputs[0].Expr, fields[a.Index].Expr, fields[b.Index].Expr)
	}
	return t
}

// matching returns the fields that have no use yet and meet a condition.
func (r *rows) matching(meets func(field) bool) []field {
	return roles.Keep(r.fields, func(f field) bool { return !r.selects(f.Expr) && meets(f) })
}

func fieldNames(fields []field) string {
	return roles.Join(fields, ", ", func(f field) string { return f.name })
}

// identify sets a key to a field that is part of the identity of rows.
func (r *rows) identify(key string, f field) {
	r.set(key, r.output(f.Expr, f.name), "")
	r.identity = append(r.identity, f.Expr)
}

// isSingle reports whether the table has at most one row for each subject.
func (r *rows) isSingle() bool { return r.owner != nil && r.table().IsUnique(r.owner...) }

// addValues selects numbers, and returns their names.
func (r *rows) addValues(columns []*schema.Column) (names []string) {
	for _, c := range columns {
		if e := r.q.Base.Column(c); !r.selects(e) {
			names = append(names, r.outputAs(query.Number(e), c.Name))
		}
	}
	return names
}

// addSnapshot completes the section of the numbers in a table of subjects. Its other dates, such as
// that of a listing, do not date the numbers.
func (r *rows) addSnapshot() {
	for _, c := range r.table().Columns {
		if isDate(c) && r.resolve(r.q.Base, c).datesSnapshot() {
			r.fields = append(r.fields, r.resolve(r.q.Base, c))
		}
	}
	chosen := r.chooser(r.fields)
	chosen.ChooseDate()
	if chosen.Date != nil {
		addReports(r, chosen)
	} else {
		r.addUndated()
	}
}

// addUndated selects numbers that the source overwrites.
func (r *rows) addUndated() {
	if dates := r.matching(func(f field) bool {
		return f.role().IsEventDate() && f.isConfirmed() && !colkind.Words("future").In(f.name)
	}); len(dates) > 0 {
		r.check("if %s is the day that the values describe, feed it as the date, in place of dated-by.", dates[0].name)
	}
	if r.rates != nil {
		r.addRate()
	} else {
		r.addValues(valuesOf(r.table()))
	}
	r.set("dated-by", record.ByCommit, "each value counts from the day on which it is copied or changed")
}
