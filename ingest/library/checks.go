package library

import (
	"errors"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkDefinition is a condition under which the figures of a stock are doubtful. checks.yaml
// explains the fields.
type checkDefinition struct {
	Name                 string
	Sets                 []string
	Where                string
	OnADay               string `yaml:"on_a_day"`
	Show                 []struct{ As, Is string }
	Says, Causes, Remedy string
	ExplainedBy          []string `yaml:"explained_by"`
	SampleIf             string   `yaml:"sample_if"`
}

// CheckNames returns the names of all checks.
func CheckNames() (names []string) {
	for _, c := range loadChecks().Checks {
		names = append(names, c.Name)
	}
	return names
}

// ChecksOf returns the names of the checks that concern the figures of some sets.
func ChecksOf(sets []Set) (names []string) {
	for _, c := range load().Checks {
		if slices.ContainsFunc(sets, func(s Set) bool { return slices.Contains(c.Sets, s.Name) }) {
			names = append(names, c.Name)
		}
	}
	return names
}

// expandedCheck is a check written for the columns of a catalog.
type expandedCheck struct {
	*checkDefinition
	table         *protocol.Table // Its screens are the check's queries.
	where, onADay string          // Either may be empty.
	labels        []string
	values        []protocol.ScreenColumn // There is one value for each label.
	reads         []piece                 // These are the columns that the conditions read.
}

// expandCheck fills the templates of a check. The error is a lack if its conditions miss a column.
func (e *expander) expandCheck(c *checkDefinition) (*expandedCheck, error) {
	where, err := e.fill(c.Where)
	if err != nil {
		return nil, err
	}
	onADay, err := e.fill(c.OnADay)
	if err != nil {
		return nil, err
	}
	conditions := &expression{pieces: slices.Concat(where.pieces, onADay.pieces), roles: slices.Concat(where.roles, onADay.roles)}
	table := e.home(conditions)
	out := &expandedCheck{checkDefinition: c, table: table, where: where.text(table), onADay: onADay.text(table), reads: conditions.pieces}
	for _, r := range conditions.roles { // An applied formula hides its columns behind its name.
		out.reads = append(out.reads, piece{e.found[r].table, e.found[r].indicator.ID})
	}
	if table == e.prices { // The prices decide which stocks the check sees.
		out.reads = append(out.reads, piece{table, e.found[findRole("close")].indicator.ID})
	}
	for _, shown := range c.Show {
		value, err := e.fill(shown.Is)
		if errors.As(err, new(lack)) {
			continue
		} else if err != nil {
			return nil, err
		}
		out.labels = append(out.labels, shown.As)
		out.values = append(out.values, protocol.ScreenColumn{As: columnPrefix + strconv.Itoa(len(out.values)), Of: value.text(table)})
	}
	return out, nil
}

// readsAny reports whether the check reads one of some indicators of a table, given by id or code.
// Without names, any indicator counts.
func (e *expandedCheck) readsAny(t *protocol.Table, names []string) bool {
	return slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool {
		named := len(names) == 0 || slices.Contains(names, in.ID) || slices.Contains(names, in.Code)
		return named && slices.Contains(e.reads, piece{t, in.ID})
	})
}
