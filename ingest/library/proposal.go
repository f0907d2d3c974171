package library

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options are the flags of `catalog library`.
type Options struct {
	Tables    []string // to search; empty = all
	Roles     []string // ROLE=TABLE.COLUMN, with an optional *FACTOR; ROLE=none; or amounts=TABLE*FACTOR
	Benchmark string   // the key of a subject
	Adjusted  *bool    // whether the vendor has adjusted the prices for splits; nil = as the columns say
	Prefix    string   // of the names of all formulas and screens
	Replace   bool     // formulas and screens of the same names

	// Presume makes InferSettings also flag the columns that no split has tested yet, as long as
	// there is a column of split ratios that the data does not contradict.
	Presume bool

	preferred  *protocol.Table // The checks of one table prefer its columns.
	evidence   evidence
	readColumn func(table, of string) (map[string]cellValue, error) // ReadCurrencies sets it.
}

// evidence is what the splits show about columns, which it names as TABLE.COLUMN.
type evidence struct {
	restated     map[string]bool // These columns are restated if true, and as filed if false.
	contradicted map[string]bool // The node adjusts these columns, but they do not follow the ratios.
}

// Proposal is some sets of the library, written for a catalog.
type Proposal struct {
	Tables   []*protocol.Table // with only their names, formulas, screens and new settings
	Warnings []string          // about choices and results that may be wrong

	// Advice has a sentence for each thing that the user must do to get a missing figure, apart
	// from the open settings.
	Advice []string

	// Statements is the table of the revenue, if the formulas read a flow. Otherwise it is nil.
	Statements *protocol.Table

	sets     []string
	columns  [][2]string // each role that is used, and its column
	notes    []string
	omitted  []omission
	settings *Settings // It is nil unless settings were asked for.
}

// ToDoHeading introduces the lines of ToDo.
const ToDoHeading = "To get the missing figures, do this, and run the library again with -replace:"

// omission lists what is left out for one reason.
type omission struct {
	names  []string
	reason string
}

// Propose writes sets for the columns of a catalog. It fails if nothing of them can be written.
func Propose(catalog []*protocol.Table, count Count, sets []Set, o Options) (*Proposal, error) {
	if o.Prefix != "" && !isWord(o.Prefix) {
		return nil, fmt.Errorf("-prefix %q: expected letters, digits and underscores, and no digit first", o.Prefix)
	}
	e, err := newExpander(catalog, count, &o)
	if err != nil {
		return nil, err
	}
	p, used := &Proposal{}, &expression{}
	for _, set := range sets {
		p.sets = append(p.sets, set.Name)
		if err := p.addSet(e, set, used); err != nil {
			return nil, err
		}
	}
	for _, w := range used.formulas {
		t := p.table(w.table)
		t.Formulas = append(t.Formulas, w.Formula)
	}
	if slices.Contains(p.LeftOut(), "pe") && e.formulas["pe"] == nil {
		advice, err := e.adviseOnPE()
		if err != nil {
			return nil, err
		}
		p.advise(advice)
	}
	p.advise(e.currencies.advice())
	if len(p.Tables) == 0 {
		p.keepApplied(e, sets)
	}
	if len(p.Tables) == 0 {
		return nil, errors.New(strings.TrimSpace("nothing can be defined:\n  " + strings.Join(p.omissions(), "\n  ") + "\n" + strings.Join(p.Advice, "\n")))
	}
	for _, r := range load().roles {
		if slices.Contains(used.roles, r) {
			p.columns = append(p.columns, [2]string{r.Role, describe(e.found[r])})
		}
	}
	if slices.ContainsFunc(used.roles, func(r *role) bool { return r.Flow }) && e.found[findRole("revenue")] != nil {
		p.Statements = e.found[findRole("revenue")].table
	}
	p.notes, p.Warnings = used.notes, slices.Concat(e.keptWarning(), union(e.warnings, used.warnings))
	return p, nil
}

func (p *Proposal) advise(sentence string) {
	if sentence != "" {
		p.Advice = append(p.Advice, sentence)
	}
}

// ToDo returns a line for each thing that the user must act on: the settings that the data cannot
// decide, and the advice.
func (p *Proposal) ToDo() []string {
	if p.settings == nil {
		return p.Advice
	}
	return slices.Concat(p.settings.Open, p.Advice)
}

// keptWarning names the applied formulas of the library that differ from those of this run.
// Without it, a flag that corrects a figure would seem to have worked.
func (e *expander) keptWarning() []string {
	var names []string
	for _, w := range e.formulas {
		if w.kept {
			names = append(names, w.table.Name+"."+w.ID)
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []string{fmt.Sprintf("These applied formulas differ from what your flags and data now give, and stay as they are: %s. "+
		"To replace them, add -replace, and repeat any -role or -adjusted that they still need.", strings.Join(names, ", "))}
}

// keepApplied adds the formulas that an earlier run has written differently, as they are stored. A
// script that prints and applies the library thus keeps working when the library or the data
// changes.
func (p *Proposal) keepApplied(e *expander, sets []Set) {
	for _, set := range sets {
		for _, f := range set.Formulas {
			w := e.formulas[f.Name]
			if w == nil {
				continue
			}
			if stored := w.table.Formula(w.ID); stored != nil && stored.Title == f.Title {
				t := p.table(w.table)
				t.Formulas = append(t.Formulas, *stored)
			}
		}
	}
}

func newExpander(catalog []*protocol.Table, count Count, o *Options) (*expander, error) {
	l, err := newLayout(catalog, count, o)
	if err != nil {
		return nil, err
	}
	e := &expander{layout: l, o: o, expanded: map[string]*expression{}, formulas: map[string]*written{},
		markerDays: map[*protocol.Table]*expression{}}
	e.probes = &probes{queries: e.forQueries(noNames), counts: map[string]int{}}
	if o.Benchmark != "" && l.prices != nil {
		c, err := l.benchmark(o.Benchmark)
		if err != nil {
			return nil, err
		}
		if c.table != l.prices {
			e.indexClose = c
		}
	}
	return e, nil
}

// addSet adds the screens of a set, and adds to used what they and the set's formulas need.
func (p *Proposal) addSet(e *expander, set Set, used *expression) error {
	for _, f := range set.Formulas {
		out, err := e.resolve(f.Name)
		switch w := e.formulas[f.Name]; {
		case errors.As(err, new(lack)):
			p.omit(f.Name, err.Error())
		case err != nil:
			return err
		case w.taken != "":
			p.omit(f.Name, takenReason(w.table, w.taken))
		default:
			used.depend(out)
		}
	}
	for _, s := range set.Screens {
		if err := p.addScreen(e, s, used); errors.As(err, new(lack)) {
			p.omit(s.Name, err.Error())
		} else if err != nil {
			return err
		}
	}
	return nil
}

func takenReason(t *protocol.Table, by string) string {
	reason := fmt.Sprintf("table %s has %s of this name; -prefix gives other names", t.Name, by)
	if by != "an indicator" {
		reason += ", and -replace replaces it"
	}
	return reason
}

func (p *Proposal) addScreen(e *expander, s screen, used *expression) error {
	needs := &expression{}
	var texts []string
	for _, template := range append([]string{s.Among, s.Where, s.Sort}, s.Columns...) {
		out, err := e.fill(template)
		if err != nil {
			return err
		}
		needs.depend(out)
		texts = append(texts, out.text(e.prices))
	}
	saved := protocol.SavedScreen{Name: e.o.Prefix + s.Name, Title: s.Title, Screen: protocol.Screen{
		Among: texts[0], Where: texts[1], Sort: []protocol.ScreenKey{{Of: texts[2], Order: protocol.Descending}}, Limit: s.Limit}}
	for _, of := range texts[3:] {
		saved.Screen.Columns = append(saved.Screen.Columns, protocol.ScreenColumn{Of: of})
	}
	for _, t := range e.catalog {
		for _, stored := range t.Screens {
			switch {
			case stored.Name != saved.Name || e.o.Replace:
			case t == e.prices && stored.Screen.Where == saved.Screen.Where && stored.Screen.Among == saved.Screen.Among:
				saved = stored // keep the user's other changes
			default:
				p.omit(s.Name, takenReason(t, "another saved screen"))
				return nil
			}
		}
	}
	used.depend(needs)
	t := p.table(e.prices)
	t.Screens = append(t.Screens, saved)
	return nil
}

// table returns the proposal's entry for a table of the catalog.
func (p *Proposal) table(stored *protocol.Table) *protocol.Table {
	for _, t := range p.Tables {
		if t.Name == stored.Name {
			return t
		}
	}
	p.Tables = append(p.Tables, &protocol.Table{Name: stored.Name})
	return p.Tables[len(p.Tables)-1]
}

func (p *Proposal) omit(name, reason string) {
	for i := range p.omitted {
		if o := &p.omitted[i]; o.reason == reason {
			o.names = append(o.names, name)
			return
		}
	}
	p.omitted = append(p.omitted, omission{[]string{name}, reason})
}

// LeftOut returns the names of the formulas and screens that the proposal lacks.
func (p *Proposal) LeftOut() (names []string) {
	for _, o := range p.omitted {
		names = append(names, o.names...)
	}
	return names
}

func (p *Proposal) omissions() (lines []string) {
	for _, o := range p.omitted {
		lines = append(lines, strings.Join(o.names, ", ")+": "+o.reason)
	}
	return lines
}

// describe returns a column with its scale and its rivals.
func describe(c *column) string {
	text := c.String()
	if c.name.Scale != 0 {
		text += fmt.Sprintf(" * %g", c.name.Scale)
	}
	if len(c.others) > 0 {
		text += " (preferred to " + strings.Join(c.others, ", ") + ")"
	}
	return text
}

// Comment returns the lines that explain the proposal at the top of its file.
func (p *Proposal) Comment() []string {
	return append([]string{"From the library of formulas: " + strings.Join(p.sets, ", ") + ".",
		"Edit this file as you like, and apply it with kamaitachi catalog apply, without -prune.", ""}, p.explain(p.Warnings, p.ToDo())...)
}

// Explanation returns the sections of Comment other than the warnings and those of ToDo.
func (p *Proposal) Explanation() []string { return p.explain(nil, nil) }

func (p *Proposal) explain(warnings, toDo []string) (lines []string) {
	section := func(heading string, items []string) {
		if len(items) > 0 {
			lines = append(lines, "", heading)
		}
		for _, item := range items {
			lines = append(lines, "  "+item)
		}
	}
	var columns []string
	for _, c := range p.columns {
		columns = append(columns, fmt.Sprintf("%-20s %s", c[0], c[1]))
	}
	section("Columns; -role ROLE=TABLE.COLUMN chooses another:", columns)
	if p.settings != nil {
		section("Settings:", p.settings.Confirmed())
	}
	section("Warnings:", warnings)
	section("Notes:", p.notes)
	section("Left out:", p.omissions())
	section(ToDoHeading, toDo)
	return lines[min(1, len(lines)):]
}
