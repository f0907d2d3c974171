package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spread is a column whose name is the report date or the subject of its values.
type spread struct {
	field   int
	name    string // of the column
	subject string // "" = the name is a date
	date    cells.Date
	shift   int32 // see Shift
}

// compilation finds the uses of the columns of one file.
type compilation struct {
	*Mapping
	a       *Assembler
	header  []string
	parts   map[string]bool // columns that are part of a joined one
	seen    map[string]bool // columns that the mapping uses and the file has
	noUse   []string
	unknown []string // indicators that the table does not have
}

// compile gives the assembler the actions of each column of a foreign header, and the constants and
// options of the mapping. Every column must have a use or be ignored, and the file must have every
// column that the mapping uses.
func (m *Mapping) compile(header []string, a *Assembler, o *SourceOptions) (err error) {
	if a.constantKey, err = m.constantSubject(header, o.Path); err != nil {
		return err
	}
	c := compilation{Mapping: m, a: a, header: header, parts: map[string]bool{}, seen: map[string]bool{}}
	c.options()
	if err := c.learnDates(); err != nil {
		return err
	}
	a.typeWarnings = m.typeWarningsFor(&o.Table)
	all := append(slices.Clip(header), c.join(header)...)
	for i, name := range all {
		actions, err := c.column(i, name)
		if errors.Is(err, errNoIndicator) {
			err = nil // named in unknown
		}
		if err != nil {
			return err
		}
		for _, act := range actions {
			a.uses[act.kind] = true
		}
		a.actions = append(a.actions, actions)
	}
	if err := c.check(header); err != nil {
		return err
	}
	m.noteAbsent(header, o.OnNote)
	if err := m.prepareRestoring(header, a, o); err != nil {
		return err
	}
	return m.readNames(&a.assembler, o)
}

// options passes on what the mapping says of all rows.
func (c *compilation) options() {
	a, m := c.a, c.Mapping
	a.constants, a.reportType, a.period = m.constants, m.reportType, m.period
	a.allDated = m.constantDate.given()
	a.allDeclared, a.hasKnownBy, a.afterPeriod = m.constantDeclared.given(), m.knownBy, m.afterPeriod
	a.skipNoSubject, a.skipNoDate, a.nulls = m.skipNoSubject, m.skipNoDate, m.nulls
	a.numbers, a.comma, a.skipCommas = m.form.numbers, m.form.comma, m.form.Skip.Commas
	a.attributesOnly = m.undated || m.canonical && m.constantKey == "" && !m.constantDate.given()
	a.layout, a.spreadDates, a.pad = m.form.dates, m.form.dates, m.form.pad
	a.mapping = m
	a.uses[kindSubject] = a.constantKey != "" || m.form.Names == NamesSubjects
	a.uses[kindReportDate] = m.constantDate.given() || m.form.Names == NamesDates
	a.pivoted = m.named != ""
}

// learnDates lets dates in the header decide the order of day and month, as dates in rows do.
func (c *compilation) learnDates() error {
	if c.form.Names != NamesDates {
		return nil
	}
	layout, ok := cells.LearnLayout(c.header)
	if !ok {
		return nil
	}
	return c.a.spreadDates.Prefer(layout)
}

// join finds the columns that the mapping joins: "Date + Time".
func (c *compilation) join(header []string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(c.uses)) {
		parts := strings.Split(name, " + ")
		if len(parts) == 1 || slices.Contains(header, name) {
			continue
		}
		j := joined{name: name}
		for _, part := range parts {
			if i := slices.Index(header, strings.TrimSpace(part)); i >= 0 {
				j.fields = append(j.fields, i)
			}
		}
		if len(j.fields) < len(parts) {
			continue // the file has no such column: see check
		}
		for _, i := range j.fields {
			c.parts[header[i]] = true
		}
		c.a.joined = append(c.a.joined, j)
		names = append(names, name)
	}
	return names
}

// column returns the uses of a column. errNoIndicator stands for a name that it adds to unknown.
func (c *compilation) column(i int, name string) (actions []*action, err error) {
	for _, act := range c.uses[name] {
		own := *act // a mapping may serve several sources
		actions = append(actions, &own)
		c.seen[name] = true
	}
	if ids := c.indicatorsOf(name, c.header); ids != nil && !c.a.pivoted && c.valueID == "" {
		c.seen[name] = true
		for _, id := range ids {
			act, err := c.indicator(name, id)
			if err != nil && !errors.Is(err, errNoIndicator) {
				return nil, err
			}
			actions = append(actions, act)
		}
		return actions, nil
	}
	_, isField := canonical[name]
	isField = (isField || strings.HasPrefix(name, protocol.TagPrefix)) && c.canonical
	switch {
	case actions != nil || c.ignores(name) || c.isAlternative(name) || c.parts[name] || name == "" && c.ignoresAll:
		return actions, nil
	case name == "":
		return []*action{unnamed(i)}, nil
	case isField:
		act, _, err := c.a.canonicalAction(name)
		return []*action{act}, err
	case c.form.Names == NamesDates || c.form.Names == NamesSubjects:
		return nil, c.spreadColumn(i, name)
	case (c.canonical || c.ownNames) && !c.a.pivoted:
		act, err := c.indicator(name, c.ownName(c.a.plainName(name), c.a.columns))
		return []*action{act}, err
	case !c.ignoresAll:
		c.noUse = append(c.noUse, name)
	}
	return nil, nil
}

// ownName returns the indicator of a column that the mapping does not mention. An indicator that
// the table has under the column's exact name keeps that name.
func (m *Mapping) ownName(column string, known *columns) string {
	if m.lowerCase && !known.has(column) {
		return strings.ToLower(column)
	}
	return column
}

// indicator returns the action of a column that is an indicator, perhaps under another name.
func (c *compilation) indicator(column, id string) (*action, error) {
	if c.ignoresAll && c.indicators[column] == "" && !c.isAlternative(column) && !c.a.columns.has(id) {
		return &action{kind: kindIgnore, column: column}, nil
	}
	slot, old, err := c.a.columns.resolve(id)
	switch {
	case errors.Is(err, errNoIndicator):
		c.unknown = append(c.unknown, id)
	case err == nil && old:
		err = fmt.Errorf("%w: column %q maps to the indicator %s, as does another column", ErrHeader, column, id)
	}
	return &action{kind: kindValue, column: column, slot: slot}, err
}

// spreadColumn adds a column that is named by a date or a subject.
func (c *compilation) spreadColumn(i int, name string) (err error) {
	s := spread{field: i, name: name}
	if c.form.Names == NamesSubjects {
		s.subject = keycode.Pad(c.a.plainName(cells.Key(name)), c.form.pad)
		if err := protocol.CheckName(s.subject); err != nil {
			return fmt.Errorf("%w: column %q is not a valid subject: %w", ErrHeader, name, err)
		}
	} else if s.date, err = c.a.readDate(new(c.a.spreadDates), cells.Text, name); err == nil {
		s.shift = c.a.spreadDates.Shift(cells.Text, name, s.date)
	} else {
		if !c.ignoresAll {
			c.noUse = append(c.noUse, name)
		}
		return nil
	}
	c.a.spread = append(c.a.spread, s)
	return nil
}

// check returns why the columns of the file and those of the mapping do not fit.
func (c *compilation) check(header []string) error {
	if c.name == "" && c.form.Names == NamesDates && len(c.noUse) > 0 {
		// A column that is not a date may be the one that an option names in another spelling.
		absent := slices.DeleteFunc(slices.Sorted(maps.Keys(c.uses)), func(name string) bool { return c.seen[name] })
		if len(absent) > 0 {
			return c.lacking(absent, header)
		}
	}
	if err := c.unmentioned(c.noUse); err != nil {
		return err
	}
	if len(c.unknown) > 0 {
		if c.canonical && !c.a.uses[kindSubject] && !c.hasSubject() {
			return incompleteError{withoutSubject(header)} // -create would not help
		}
		return c.a.columns.unknown(c.unknown)
	}
	var missing []string
	for name := range c.uses {
		if !c.seen[name] {
			missing = append(missing, name)
		}
	}
	slices.Sort(missing)
	if !c.ownNames && c.named == "" { // then the names below are of those that the file may have
		for _, name := range slices.Sorted(maps.Keys(c.indicators)) {
			if !c.seen[name] {
				missing = append(missing, name)
			}
		}
	}
	if missing = c.excuse(missing); len(missing) > 0 {
		return incompleteError{c.lacking(missing, header)}
	}
	if c.form.Names == NamesDates || c.form.Names == NamesSubjects {
		return c.checkSpread()
	}
	if c.canonical {
		return c.a.checkCanonical(header, nil)
	}
	return nil
}

// hasSubject reports whether the mapping names a column of subjects, which the file may lack.
func (c *compilation) hasSubject() bool {
	for _, actions := range c.uses {
		if slices.ContainsFunc(actions, func(act *action) bool { return act.kind == kindSubject }) {
			return true
		}
	}
	return false
}

// checkSpread prepares the indicator of values that belong to columns named by dates or subjects.
func (c *compilation) checkSpread() (err error) {
	if len(c.a.spread) == 0 {
		return incompleteError{fmt.Errorf("%w: no column name is a %s", ErrHeader, strings.TrimSuffix(string(c.form.Names), "s"))}
	}
	if c.valueID == "" {
		return nil
	}
	id := c.valueID
	if c.name == "" { // Only a mapping file insists on its spelling.
		id = cmp.Or(c.a.columns.otherCase(id), id)
	}
	if c.a.slot, _, err = c.a.columns.resolve(id); errors.Is(err, errNoIndicator) {
		err = c.a.columns.unknown([]string{c.valueID})
	}
	return err
}

// lacking returns the error about columns that the file does not have.
func (c *compilation) lacking(missing, header []string) error {
	if c.name != "" {
		return fmt.Errorf("%w %s: %w %s", ErrMapping, c.name, ErrNoColumn, strings.Join(missing, ", "))
	}
	const most = 8
	more := ""
	if len(header) > most {
		header, more = header[:most], ", ..."
	}
	return fmt.Errorf("%w: there is no column %s among %s%s; write a constant for all rows with =, such as =%s", ErrHeader, quoted(missing),
		quoted(header), more, missing[0])
}
