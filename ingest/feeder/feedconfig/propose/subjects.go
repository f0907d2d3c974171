package propose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// describer writes the feed of subjects.
type describer struct {
	*section
	family  *family
	tables  []*schema.Table
	own     []*query.Source // the subjects, their owners, and tables with a row for each of them
	lookups []lookup
	tags    []tag
}

// lookup is a joined table that classifies subjects.
type lookup struct {
	*query.Source
	link *schema.Link
	from *query.Source
}

// describeSubjects fills the section of a family's table.
func describeSubjects(s *section, f *family, tables []*schema.Table) {
	d := &describer{section: s, family: f, tables: tables, own: []*query.Source{s.q.Base}}
	s.withdraws = f.table.Find(func(c *schema.Column) bool { return strings.Contains(colkind.Fold(c.Name), "delist") }) != nil
	d.joinOwners()
	d.joinLookups()
	id, key := s.q.Composite(s.q.Base.Columns(f.id)), d.key()
	idName := s.output(id, "id")
	keyName := idName
	if key.SQL != id.SQL {
		keyName = s.output(key, "subject")
	}
	d.addAttributes()
	d.addTags()
	// In MySQL, a reference may differ from its natural key in letter case.
	if keyName != idName || !s.isPlain() || !s.q.DB.IsPostgres() {
		f.feed = s.name
		s.set("id", idName, "other tables refer to a subject by this column")
	}
	if keyName == idName {
		s.set("subject", keyName, "")
	} else {
		s.set("subject", keyName, "a change renames the subject")
	}
	if !s.isPlain() {
		s.set("hide-missing", "true", "hide the subjects that the query does not return")
	}
	comment := ""
	if slices.ContainsFunc(d.tags, func(t tag) bool { return t.isAlias }) {
		comment = "a search finds a subject by the columns marked alias"
	}
	s.set("tags", roles.Join(d.tags, ", ", tag.kind), comment)
	s.identity = s.q.Base.Columns(f.id)
}

func (d *describer) joinOwners() {
	for i := 0; i < len(d.own); i++ {
		s := d.own[i]
		d.filter(s)
		d.checkRetired(s.Table)
		for _, l := range s.Table.Links {
			if d.family.owns(l) {
				d.own = append(d.own, d.q.Follow(s, l))
			}
		}
	}
	for _, s := range d.own {
		for _, l := range linksTo(s.Table, d.tables) {
			if !d.family.has(l.From) && l.From.IsUnique(l.Columns...) && isMainLink(l) && lastOf(l.From) == nil {
				details := d.q.Join(l.From, l.Columns, s.Columns(l.Targets))
				details.Optional, details.On = true, d.alive(details)
				d.own = append(d.own, details)
			}
		}
	}
}

// joinLookups follows the other links. A deleted lookup takes away a tag, and not the subject.
func (d *describer) joinLookups() {
	level, seen := d.own, map[*schema.Table]bool{}
	for range maxDepth {
		var next []*query.Source
		for _, from := range level {
			for _, l := range from.Table.Links {
				if d.family.has(l.To) || isCalendar(l.To) || !slices.Contains(d.tables, l.To) || seen[l.To] && l.To != l.From && !slices.Contains(d.own, from) {
					continue
				}
				s := d.q.Follow(from, l)
				s.On = d.alive(s)
				s.Optional = s.Optional || len(s.On) > 0
				d.lookups = append(d.lookups, lookup{s, l, from})
				if !seen[l.To] {
					seen[l.To], next = true, append(next, s)
				}
			}
		}
		level = next
	}
}

// find returns the nearest own column with a role.
func (d *describer) find(role colkind.Role, fits func(*schema.Column) bool) (query.Expr, bool) {
	for _, s := range d.own {
		if c := best(s.Table, role, fits); c != nil {
			return s.Column(c), true
		}
	}
	return query.Expr{}, false
}

func (d *describer) addAttributes() {
	if at := slices.IndexFunc(d.own, func(s *query.Source) bool { return nameOf(s.Table) != nil }); at >= 0 {
		d.outputAs(d.own[at].Column(nameOf(d.own[at].Table)), "name")
	}
	for _, a := range []struct {
		name string
		role colkind.Role
		fits func(*schema.Column) bool
	}{
		{"listing_date", colkind.Names("listed"), func(c *schema.Column) bool { return isDate(c) && c.CastsToDate() || c.Name == "listing_date" }},
		{dataset.DelistingDateColumn, colkind.Names("delisted"), func(c *schema.Column) bool { return isDate(c) && c.CastsToDate() }},
		{"status", colkind.Role{"status"}, func(c *schema.Column) bool { return canBeKey(c) && !c.Foreign }},
		{"category", colkind.Role{"category"}, func(c *schema.Column) bool { return canBeKey(c) && !c.Foreign }},
		{"topics", colkind.Role{"topics"}, func(c *schema.Column) bool { return !isNumber(c) }},
	} {
		if e, found := d.find(a.role, a.fits); found {
			d.outputAs(d.q.ISODay(e), a.name)
		}
	}
	if e, found := d.find(colkind.Names("year-end"), isNumber); found {
		if months := d.probes.Values(d.q, e).Texts; len(months) > 0 && !colkind.AllWithin(months, "", 1, 12) {
			d.check("%s is not fed, since fiscal_year_end takes a month from 1 to 12.", e.Column.Name)
		} else {
			d.outputAs(e, "fiscal_year_end")
		}
	}
}

// codeOf returns the column with the short, stable labels of a lookup's rows, or nil.
func codeOf(t *schema.Table) *schema.Column {
	name := nameOf(t)
	unique := func(c *schema.Column) bool {
		return isText(c) && c != name && t.IsUnique(c) && !colkind.Words("id").Ends(c.Name) && !colkind.Words("prose").In(c.Name)
	}
	return cmp.Or(best(t, colkind.Names("code"), unique), t.Find(unique), best(t, colkind.Names("code"), isText), name,
		t.Find(func(c *schema.Column) bool {
			return isText(c) && (colkind.Fold(c.Name) == colkind.Fold(noun(t)) || t.IsUnique(c) || len(t.Columns) == 2)
		}))
}

// column returns a column of the lookup, without the join if the link has its values.
func (l lookup) column(c *schema.Column) query.Expr {
	if at := slices.Index(l.link.Targets, c); at >= 0 {
		return l.from.Column(l.link.Columns[at])
	}
	return l.Column(c)
}
