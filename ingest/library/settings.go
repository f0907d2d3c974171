package library

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Settings are the kinds, flags and split ratios that the roles imply, and that a catalog lacks.
// They never change a setting that exists.
type Settings struct {
	// Catalog is the catalog with the confirmed settings.
	Catalog []*protocol.Table
	// Open has a line for each group of settings that the data does not confirm, with its command.
	Open []string

	stored    []*protocol.Table
	confirmed changes
	// adjustedTwice clears the flags of the columns that both their source and the node adjust.
	adjustedTwice changes
	evidence      evidence // It becomes that of the options.
	notes         []string // These results need no remedy.
}

// changes are settings by table, in the form of a write.
type changes []*protocol.Table

func (c *changes) table(name string) *protocol.Table {
	if byname.Find(*c, name) == nil {
		*c = append(*c, &protocol.Table{Name: name})
	}
	return byname.Find(*c, name)
}

func (c *changes) indicator(of *column) *protocol.Indicator {
	t := c.table(of.table.Name)
	at := slices.IndexFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == of.indicator.ID })
	if at < 0 {
		at, t.Indicators = len(t.Indicators), append(t.Indicators, protocol.Indicator{ID: of.indicator.ID})
	}
	return &t.Indicators[at]
}

// arguments returns the settings of a table as `catalog set` takes them.
func arguments(t *protocol.Table) string {
	var words, indicators []string
	if t.Series != "" {
		words = append(words, "-series", shellword.Quote(t.Series))
	}
	if t.Splits != "" {
		words = append(words, "-splits", shellword.Quote(t.Splits))
	}
	for _, in := range t.Indicators {
		indicators = append(indicators, in.ID+"="+dataset.KindText(in))
	}
	if len(indicators) > 0 {
		words = append(words, shellword.Operands(indicators...))
	}
	return strings.Join(words, " ")
}

// leaveOpen adds the commands that make some changes, after the words that introduce them.
func (s *Settings) leaveOpen(reason string, open changes) {
	var commands []string
	for _, t := range open {
		commands = append(commands, "kamaitachi catalog set -table "+shellword.Quote(t.Name)+" "+arguments(t))
	}
	if len(commands) > 0 {
		s.Open = append(s.Open, reason+": "+strings.Join(commands, " && "))
	}
}

// Confirmed returns a line for each table that gets settings.
func (s *Settings) Confirmed() (lines []string) {
	for _, t := range s.confirmed {
		lines = append(lines, t.Name+": "+arguments(t))
	}
	return lines
}

// inference finds the settings of one catalog.
type inference struct {
	*Settings
	source check.Source
	layout *layout
	roles  []*role // These have a column, and concern the selected sets.
}

func newInference(source check.Source, catalog []*protocol.Table, count Count, sets []Set, o *Options) (*inference, error) {
	l, err := newLayout(withKinds(catalog), count, o)
	if err != nil {
		return nil, err
	}
	i := &inference{Settings: &Settings{stored: catalog}, source: source, layout: l}
	i.evidence = evidence{restated: map[string]bool{}, contradicted: map[string]bool{}}
	for _, r := range rolesOf(sets) {
		_, err := l.column(r)
		switch {
		case err == nil:
			i.roles = append(i.roles, r)
		case errors.As(err, new(ambiguity)):
			i.Open = append(i.Open, err.Error())
		case !errors.As(err, new(lack)):
			return nil, err
		}
	}
	return i, nil
}

// TestSplits records which columns their vendor has adjusted for splits, and which contradict their
// flags, so that a proposal without settings has the same formulas as one with settings.
func (o *Options) TestSplits(ctx context.Context, source check.Source, catalog []*protocol.Table, count Count, sets []Set) error {
	i, err := newInference(source, catalog, count, sets, o)
	if err != nil {
		return err
	}
	err = i.inferFlags(ctx, o)
	o.evidence = i.evidence
	return err
}

// InferSettings finds the settings that the columns of some sets need, and tests them on the data.
// It changes nothing.
func InferSettings(ctx context.Context, source check.Source, catalog []*protocol.Table, count Count, sets []Set, o Options) (*Settings, error) {
	i, err := newInference(source, catalog, count, sets, &o)
	if err != nil {
		return nil, err
	}
	if err := i.inferKinds(ctx); err != nil {
		return nil, err
	}
	if err := i.inferFlags(ctx, &o); err != nil {
		return nil, err
	}
	if len(i.confirmed) == 0 {
		i.Catalog = catalog
		return i.Settings, nil
	}
	w := &protocol.PutTables{}
	for _, t := range i.confirmed {
		w.Tables = append(w.Tables, *t)
	}
	w.Tables = byname.Adopt(w.Tables, catalog)
	i.Catalog, err = destination.GrowTables(catalog, w)
	return i.Settings, err
}

// withKinds returns a copy of a catalog in which any column of reports without a kind can serve as
// a flow.
func withKinds(catalog []*protocol.Table) (supposed []*protocol.Table) {
	for _, stored := range catalog {
		t := *stored
		t.Indicators = slices.Clone(t.Indicators)
		for in := range destination.Indicators(&t) {
			if in.Kind == protocol.MeasureUnknown && cadenceOf(&t) == protocol.CadenceQuarter {
				in.Kind = protocol.MeasureFlow
			}
		}
		supposed = append(supposed, &t)
	}
	return supposed
}

// rolesOf returns the roles that imply a setting, as far as the templates of some sets can read
// them. The close brings all daily roles along, since the columns of a bar must have one basis.
func rolesOf(sets []Set) (roles []*role) {
	reached := map[string]bool{}
	var reach func(template string)
	reach = func(template string) {
		for _, text := range placeholder.FindAllString(template, -1) {
			_, name := splitQualifier(strings.Trim(text, "{}"))
			if reached[name] {
				continue
			}
			reached[name] = true
			for _, a := range slices.Concat(load().Terms[name], load().formulas[name].Is) {
				reach(a.Is)
			}
		}
	}
	for _, set := range sets {
		for _, f := range set.Formulas {
			reach("{" + f.Name + "}")
		}
		for _, s := range set.Screens {
			reach(s.Among + s.Where + s.Sort + strings.Join(s.Columns, ""))
		}
	}
	for _, r := range load().roles {
		if reached[r.Role] { // These roles are the evidence for its flag.
			reached[r.Total], reached[r.Like] = true, true
		}
	}
	for _, r := range load().roles {
		if (r.Flow || r.Stock || r.Flag != "") && (reached[r.Role] || r.In != inReports && reached["close"]) {
			roles = append(roles, r)
		}
	}
	return roles
}

// indicatorIn returns an indicator as a catalog has it.
func indicatorIn(catalog []*protocol.Table, table, id string) *protocol.Indicator {
	for in := range destination.Indicators(byname.Find(catalog, table)) {
		if in.ID == id {
			return in
		}
	}
	return nil
}

// inferKinds finds the kinds of the flows and the stocks.
func (i *inference) inferKinds(ctx context.Context) error {
	var flows changes
	for _, t := range i.layout.catalog {
		var roles []*role
		var ids []string
		for _, r := range i.roles {
			c := i.layout.found[r]
			if c.table == t && (r.Flow || r.Stock) && indicatorIn(i.stored, t.Name, c.indicator.ID).Kind == protocol.MeasureUnknown {
				roles, ids = append(roles, r), append(ids, c.indicator.ID)
			}
		}
		if len(ids) == 0 {
			continue
		}
		shown, err := i.kindsShown(ctx, t, ids)
		if err != nil && !errors.Is(err, protocol.ErrForbidden) {
			return fmt.Errorf("test the kinds of table %s: %w", t.Name, err)
		}
		for n, r := range roles {
			switch c, kind := i.layout.found[r], r.kindAmong(shown[ids[n]]); {
			case kind != protocol.MeasureUnknown:
				i.confirmed.indicator(c).Kind = kind
			case r.Flow: // No figure depends on the kind of a balance.
				flows.indicator(c).Kind = i.likelyKind(t, shown)
			}
		}
	}
	i.leaveOpen("The data does not show whether these values cover their own period (flow) or the year to date (ytd). Choose for each, and run", flows)
	return nil
}

// kindsShown returns the kinds that the data allows for some indicators. In a table of annual
// reports alone, a flow covers its report's year, and the table gets the series that says so.
func (i *inference) kindsShown(ctx context.Context, t *protocol.Table, ids []string) (map[string][]protocol.Measure, error) {
	types, err := check.AnnualTypes(ctx, i.source, t, ids)
	if err != nil {
		return nil, err
	} else if len(types) == 0 {
		return check.ConfirmKinds(ctx, i.source, t, ids)
	}
	if t.Series == "" {
		var series protocol.Series
		for _, typ := range types {
			series = append(series, protocol.Span{Type: typ, Months: 12})
		}
		i.confirmed.table(t.Name).Series = series.String()
	}
	shown := map[string][]protocol.Measure{}
	for _, id := range ids {
		shown[id] = []protocol.Measure{protocol.MeasureFlow, protocol.MeasureStock}
	}
	return shown, nil
}

// kindAmong returns the first of some kinds that the role allows, if there is one.
func (r *role) kindAmong(kinds []protocol.Measure) protocol.Measure {
	for _, kind := range kinds {
		if r.Stock && kind == protocol.MeasureStock || r.Flow && (kind == protocol.MeasureFlow || kind == protocol.MeasureYTD) {
			return kind
		}
	}
	return protocol.MeasureUnknown
}

// likelyKind returns the kind of the first flow of a table whose kind is known, or else flow.
func (i *inference) likelyKind(t *protocol.Table, shown map[string][]protocol.Measure) protocol.Measure {
	for _, r := range i.roles {
		if c := i.layout.found[r]; r.Flow && c.table == t {
			stored := indicatorIn(i.stored, t.Name, c.indicator.ID).Kind
			if kind := r.kindAmong(append([]protocol.Measure{stored}, shown[c.indicator.ID]...)); kind != protocol.MeasureUnknown {
				return kind
			}
		}
	}
	return protocol.MeasureFlow
}

// Propose is the function Propose for the catalog with the confirmed settings, and includes them in
// the proposal.
func (s *Settings) Propose(count Count, sets []Set, o Options) (*Proposal, error) {
	o.evidence = s.evidence
	p, err := Propose(s.Catalog, count, sets, o)
	if err != nil {
		return nil, errors.Join(err, s.openError())
	}
	for _, change := range s.confirmed {
		t := p.table(change)
		t.Series, t.Splits, t.Indicators = change.Series, change.Splits, change.Indicators
	}
	p.settings, p.notes = s, slices.Concat(s.notes, p.notes)
	return p, nil
}

func (s *Settings) openError() error {
	if len(s.Open) == 0 {
		return nil
	}
	return errors.New("not set:\n  " + strings.Join(s.Open, "\n  "))
}

// HasSettings reports whether a proposal changes a setting.
func (p *Proposal) HasSettings() bool { return p.settings != nil && len(p.settings.confirmed) > 0 }
