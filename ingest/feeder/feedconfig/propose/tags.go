package propose

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Lengths of tags, in characters.
const (
	maxCodeLength     = 16 // a type of this length has no room for prose
	maxLabelLength    = 40
	maxCategoryLength = 120
)

// tag is a selected column, and the source that it describes.
type tag struct {
	query.Output
	of      *query.Source
	isAlias bool // Its texts are other names of the subject, by which a search finds it.
}

// kind returns the entry of the tag in the key tags of a feed.
func (t tag) kind() string {
	if t.isAlias {
		return tagkind.AliasPrefix + t.Name
	}
	return t.Name
}

// addTags selects the tags. The nearest columns go first, and so get the shortest names.
func (d *describer) addTags() {
	for _, s := range d.own {
		for _, c := range s.Table.Columns {
			e := s.Column(c)
			switch l := s.Table.LinkOf(c); {
			case isDate(c) && c.CastsToDate() && colkind.Names("delisted").Has(c.Name): // It is an attribute.
			case colkind.IsAlias(c.Name) && (c.Type() == schema.Text || c.Class == schema.List) && l == nil && !d.selects(e):
				d.tag(e, c.Name, s)
				d.tags[len(d.tags)-1].isAlias = true
			case c.Type() != schema.Text && c.Class != schema.List || d.selects(e) || isMarker(c) || l != nil || colkind.Words("id").Ends(c.Name):
			case !colkind.Names("table-name").Has(c.Name) &&
				d.isTag(e, colkind.Words("lookup").In(c.Name) || colkind.Words("zone").In(c.Name) || s.Table.InKey(c) && c == tickerOf(s.Table)):
				d.tag(e, c.Name, s)
			default:
				d.explained = append(d.explained, c)
			}
		}
		for _, l := range d.lookups {
			if l.from == s {
				d.addLabel(l)
			}
		}
	}
	for _, l := range d.lookups {
		if !slices.Contains(d.own, l.from) {
			d.addLabel(l)
		}
		d.addCategories(l)
	}
	d.chooseMarketTags()
	if len(d.explained) > 0 {
		d.note("These columns may be free text, so they are not tags: %s.", columnNames(d.explained))
	}
}

func (d *describer) addLabel(l lookup) {
	name, code := linkName(l.link), codeOf(l.Table)
	label := cmp.Or(nameOf(l.Table), code)
	if kind := noun(l.Table); colkind.Words("venue").Ends(kind) || colkind.Words("currency").In(kind) || kind == "country" {
		label = code
	}
	if l.link.From == l.link.To {
		name += "_" + noun(l.Table)
	}
	if label != nil && d.isTag(l.column(label), true) {
		d.tag(l.column(label), name, l.from)
	}
}

// addCategories adds the other columns of a lookup that classify, such as the zone of an exchange.
func (d *describer) addCategories(l lookup) {
	code, title := codeOf(l.Table), nameOf(l.Table)
	for _, c := range l.Table.Columns {
		classifies := colkind.Words("zone").In(c.Name) ||
			colkind.Words("lookup").In(c.Name) && !colkind.WordSet(colkind.Split(noun(l.Table))).Ends(colkind.Stem(c.Name))
		if isText(c) && !c.Foreign && c != code && c != title && l.link.From != l.link.To && classifies && d.isTag(l.Column(c), true) {
			d.tag(l.Column(c), c.Name, l.Source)
		}
	}
}

// tag adds a tag. If its name is taken, the noun of a source goes before it.
func (d *describer) tag(e query.Expr, name string, of *query.Source) {
	if d.hasOutput(name) || isReserved(name) {
		name = noun(of.Table) + "_" + name
	}
	d.tags = append(d.tags, tag{Output: query.Output{Name: d.outputAs(e, name), Expr: e}, of: of})
}

// chooseMarketTags finds the zone and the currency of prices. Those of the exchange go before those
// of an issuer.
func (d *describer) chooseMarketTags() {
	f, tags := d.family, slices.Clone(d.tags)
	weight := func(t tag) int { return weigh(t.of == d.q.Base, colkind.Words("venue").Ends(noun(t.of.Table))) }
	slices.SortStableFunc(tags, func(a, b tag) int { return weight(b) - weight(a) })
	for _, t := range tags {
		if f.zoneTag == "" && colkind.Words("zone").In(t.Name) && d.hasZones(t.Expr) {
			f.zoneTag = t.Name
		}
	}
	if f.zoneTag == "" && slices.ContainsFunc(d.tables, func(t *schema.Table) bool { return f.linkOf(t) != nil && mayHaveQuotes(t) }) {
		d.addZoneTag()
	}
	d.chooseCurrencyTags(tags)
}

// valuesIn returns the texts of a column in all rows of its table, which subjects may yet refer to.
func (d *describer) valuesIn(e query.Expr) probe.Values {
	q := query.New(d.q.DB, e.Source.Table)
	return d.probes.Values(q, q.Base.Column(e.Column))
}

func (d *describer) hasZones(e query.Expr) bool {
	v := d.valuesIn(e)
	return v.Complete && !slices.ContainsFunc(v.Texts, func(name string) bool { return zoneOfName(name) == "" })
}

// isTag reports whether a column has labels, and no free text. Unless its name or use makes it a
// category, its type or all its values must show that.
func (d *describer) isTag(e query.Expr, category bool) bool {
	c := e.Column
	if c.Labels != nil {
		return true
	} else if colkind.Words("prose").In(c.Name) {
		return false
	}
	v, longest, spaced := d.valuesIn(e), 0, false
	for _, text := range v.Texts {
		items := []string{text}
		if c.Class == schema.List {
			items = strings.Split(strings.Trim(text, "{}"), ",")
		}
		for _, item := range items {
			if protocol.CheckText(item) != nil || strings.HasPrefix(item, "{") || !category && isSentence(item) {
				return false
			}
			longest, spaced = max(longest, utf8.RuneCountInString(item)), spaced || strings.Contains(item, " ")
		}
	}
	if category || c.Class == schema.List || c.Length > 0 && c.Length <= maxCodeLength {
		return longest <= maxCategoryLength
	}
	return v.Complete && v.Rows > 0 && longest <= maxLabelLength && (!spaced || 2*len(v.Texts) <= v.Rows)
}

func isSentence(text string) bool {
	return strings.ContainsAny(text, "!?。，") || strings.Contains(text, " ") && strings.HasSuffix(text, ".") || strings.Count(text, " ") > 4
}
