// Package propose writes a configuration of feeds for the schema of a database.
//
// Reference data comes from queries that follow foreign keys. A table that needs no join or filter
// is read directly, so PostgreSQL replicates it. A section is enabled only if keys or probes show
// that its rows have a date and a unique identity. Otherwise it is commented out with one question.
// A doubt about splits, dividends, exchange rates or the zone of prices is a key that the user must
// answer instead, since figures would be wrong without them.
package propose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// proposal decides what becomes of each table.
type proposal struct {
	db       *sqldb.Database
	probes   *probe.Prober
	tables   []*schema.Table // without the tables of users
	family   *family         // its table is nil if rows name their subjects themselves
	sections []*section
}

// Write writes a configuration to out, and a summary to notes. subjects names the table of
// subjects; "" = the table that prices refer to. flags are added to the commands that it prints.
func Write(ctx context.Context, db *sqldb.Database, subjects string, out, notes io.Writer, flags ...string) error {
	found, err := schema.Read(ctx, db)
	if err != nil {
		return err
	}
	p := &proposal{db: db, probes: probe.New(ctx, db), family: &family{}}
	f, err := p.decide(found, subjects)
	if err = cmp.Or(p.probes.Err(), err); err != nil {
		return err
	}
	if db.IsPostgres() {
		if f.advice, err = advise(ctx, db, f.sections); err != nil {
			return err
		}
	}
	if err := adviseOnReplica(ctx, db, f.advice); err != nil {
		return err
	}
	orderFeeds(f.sections)
	f.flags = flags
	return f.write(out, notes)
}

func (p *proposal) decide(found *schema.Schema, subjects string) (f *file, err error) {
	var wanted *schema.Table
	if subjects != "" {
		if wanted, err = findTable(found.Tables, subjects); err != nil {
			return nil, err
		}
	}
	p.findDates(found.Tables)
	f = &file{db: p.db, advice: &replication.Advice{}, links: inferLinks(found.Tables, p.probes), omitted: found.Omitted}
	personal := usersTables(found.Tables, wanted)
	p.tables = slices.DeleteFunc(slices.Clone(found.Tables), func(t *schema.Table) bool { return personal[t] != "" })
	if f.choice, err = p.addSubjects(wanted); err != nil {
		return nil, err
	}
	p.addTables()
	for _, s := range p.sections {
		if s.actions != nil {
			s.actions.addEvents(p)
		}
	}
	f.market = p.findMarket()
	f.market.needed = slices.ContainsFunc(p.sections, (*section).needsMarketZone)
	for _, s := range p.sections {
		s.addZoneKeys(f.market)
	}
	p.addCurrencyFeeds()
	keepPrivate(p.sections, usersTables(found.Tables, nil))
	p.verify()
	if len(p.sections)+len(personal) == 0 {
		return nil, fmt.Errorf("%s: none of the %d readable tables has a subject (a foreign key, or a column such as ticker), a date and numbers",
			p.db, len(found.Tables))
	}
	nameDropped(p.tables, p.sections)
	fed := len(p.sections)
	for _, t := range found.Tables {
		switch {
		case personal[t] != "":
			s := p.newSection(t, t.Bare)
			s.askIfPublic(t, personal[t])
			s.set("subject", feedconfig.Undecided, "")
			p.sections = append(p.sections, s)
		case !slices.ContainsFunc(p.sections[:fed], func(s *section) bool { return s.reaches(t) }):
			f.omitted = append(f.omitted, t.Name+" is not fed: it lacks a subject, a date or numbers.")
		}
	}
	addPreviews(p.sections)
	f.sections = p.sections
	return f, nil
}

func (p *proposal) newSection(t *schema.Table, name string) *section {
	taken := func(name string) bool {
		return slices.ContainsFunc(p.sections, func(s *section) bool { return strings.EqualFold(s.name, name) })
	}
	if strings.Trim(name, "0123456789") == "" { // a number would select a stored table
		name = "table_" + name
	}
	return &section{name: freeName(name, taken), q: query.New(p.db, t), probes: p.probes}
}

// addSubjects proposes the feed of subjects, if there is one, and says how it chose their table.
func (p *proposal) addSubjects(t *schema.Table) (choice string, err error) {
	if choice, found := p.addVendorSubjects(t); found {
		return choice, nil
	}
	var id []*schema.Column
	l := priceLink(p.tables, t)
	switch {
	case l != nil:
		if t == nil {
			choice = fmt.Sprintf("The subjects are the rows of %s, which %s refers to. -subjects chooses another table.", l.To.Name, l.From.Name)
		}
		t, id = l.To, l.Targets
	case t == nil:
		return "", nil
	case len(t.Keys) > 0 && t.Keys[0].Where == "":
		id = t.Keys[0].Columns
	default:
		id = []*schema.Column{best(t, colkind.Names("table-id"), canBeKey)}
		if id[0] == nil || !p.probes.IsKey(t, id) {
			id = nil
		}
	}
	if id == nil || slices.ContainsFunc(id, tellsTime) {
		return "", fmt.Errorf("-subjects %q: expected a table with one row for each subject, and a unique ID or ticker", t.Name)
	}
	p.family = newFamily(t, id, p.tables)
	s := p.newSection(t, t.Bare)
	if choice != "" && onlyClassifies(l) {
		p.family.doubt = fmt.Sprintf("%s may only describe the rows of %s. Are its rows the subjects? If so, name it with -subjects.", t.Name, l.From.Name)
		s.ask("%s", p.family.doubt)
	}
	describeSubjects(s, p.family, p.tables)
	p.sections = append(p.sections, s)
	for _, member := range p.tables {
		if p.family.has(member) && len(valuesOf(member)) > 0 {
			p.addNumbers(member)
		}
	}
	return choice, nil
}

// addNumbers proposes the numbers in the table of subjects or of their owners.
func (p *proposal) addNumbers(t *schema.Table) {
	name, table := t.Bare, ""
	if t == p.family.table {
		name, table = p.sections[0].name+"_numbers", p.family.feed
	}
	r := &rows{section: p.newSection(t, name)}
	r.refer(p.family, p.family.descend(r.q, r.q.Base))
	r.set("table", table, "its name in formulas")
	r.addSnapshot()
	p.sections = append(p.sections, r.section)
}

// addTables proposes the tables outside the family. Quotes are last, since they need the bars.
func (p *proposal) addTables() {
	var quotes []func()
	keyed := 0
	for _, t := range p.tables {
		if v := vendorOf(t); v != nil && !p.family.has(t) {
			p.addVendor(v)
			continue
		}
		r := &rows{section: p.newSection(t, t.Bare), tables: p.tables}
		r.filter(r.q.Base)
		if p.family.has(t) || !r.attach(p.family) {
			continue
		}
		r.gather(p.family)
		if when, found := r.quoteTime(); found {
			// The first quotes get the bars, so a table with a key precedes its copy without one.
			at := len(quotes)
			if r.isKeyed() {
				at = keyed
				keyed++
			}
			quotes = slices.Insert(quotes, at, func() {
				if addQuotes(r, when, p.sections, p.family.zoneTag) {
					p.sections = slices.DeleteFunc(p.sections, func(s *section) bool { return s == r.section })
				}
			})
		} else if !p.complete(r) {
			continue
		}
		p.sections = append(p.sections, r.section)
	}
	askAboutStaging(p.sections)
	for _, add := range quotes {
		add()
	}
}

// complete fills the section of a table, and reports whether it has anything to feed.
func (p *proposal) complete(r *rows) bool {
	t, chosen := r.table(), r.chooser(r.fields)
	chosen.ChooseDate()
	linked := p.family.linkOf(t) != nil
	switch topic, found := r.topic(); {
	case found && (linked || topic.keyed) && !namesEvents(t):
		addMembers(r, topic)
	case len(valuesOf(t)) == 0 && !namesSplits(t) && (!namesEvents(t) || t.Find(mayWriteRatios) == nil):
		return false
	case r.rates != nil && !isDated(t):
		r.addUndated()
	case chosen.Date != nil && (!r.isSingle() || colkind.Names("report-date").Has(chosen.Date.Name)):
		addReports(r, chosen)
	case !linked && tickerOf(t) == nil:
		return false
	case r.isSingle():
		r.addUndated()
	default:
		r.ask("%s can have several rows for a subject, and has no report date. Which day does a row describe?", t.Name)
		r.set("date", feedconfig.Undecided, "")
		for _, f := range r.matching(func(f field) bool { return f.Class.IsTime() }) {
			r.output(f.Expr, f.name)
		}
		r.addValues(valuesOf(t))
	}
	return true
}

func (p *proposal) verify() {
	for _, s := range p.sections {
		if s.get("references") != "" && !p.sections[0].enabled() {
			s.ask("this feed needs [feed %s]. Is that section enabled?", p.sections[0].name)
		}
		s.verify()
		hasDividends := s.actions != nil && s.hasOutput("dividend")
		if (s.hasSplits || hasDividends || s.rates != nil || namesSplits(s.table())) && (s.get("references") == "" || p.sections[0].enabled()) {
			s.insist()
		}
	}
}
