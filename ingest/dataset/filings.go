package dataset

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A value is adjusted for splits from the date of the declaration that stores it. So a source of
// partial amendments leaves the unchanged values to a table that merges amendments. For any other
// table it must copy them into each declaration, which gives them a wrong date.

// Flag says how splits change an indicator, as catalog set spells it; "" = they do not.
type Flag string

// The flags.
const (
	FlagPerShare Flag = "per_share"
	FlagShares   Flag = "shares"
)

// FlagOf returns the flag of an indicator.
func FlagOf(in protocol.Indicator) Flag {
	switch {
	case in.Retired:
	case in.PerShare:
		return FlagPerShare
	case in.Shares:
		return FlagShares
	}
	return ""
}

// KindText returns the kind and the flag of an indicator as catalog set takes them, such as
// flow,per_share.
func KindText(in protocol.Indicator) string {
	return strings.Trim(in.Kind.String()+","+string(FlagOf(in)), ",")
}

// HasFlags reports whether any indicator of a table has a flag.
func HasFlags(t *protocol.Table) bool {
	return slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return FlagOf(in) != "" })
}

// Filings is a Table with one value in each row, which assembles declarations from filings and
// knows what its indicators measure.
type Filings interface {
	// Indicators returns their kinds and flags, by the names in the rows.
	Indicators() map[string]protocol.Indicator
	// OmitUnchanged empties the values that a declaration can inherit. It precedes the first row.
	OmitUnchanged()
	// Choose adds the values of indicators that have alternatives, and drops the concepts that keep
	// rejects. It precedes all other calls.
	Choose(alternatives []Alternatives, keep func(concept string) bool)
	// ShareForm returns the form of the latest annual filing that has a share count or a value per
	// share, or "".
	ShareForm() string
}

// warnedForms reads the warnings about companies that file their annual reports on certain forms.
func (m *mappingParser) warnedForms(s section) error {
	m.formWarnings = s.values
	return nil
}

// prepareFilings adapts filings to the destination, and adds their indicators to the options.
// The mapping takes precedence.
func prepareFilings(f Filings, o *SourceOptions) {
	m := o.Mapping
	if m == nil {
		return
	}
	if len(m.alternatives) > 0 {
		f.Choose(m.alternatives, m.keepsConcept)
	}
	if form := f.ShareForm(); m.formWarnings[form] != "" && o.OnWarning != nil {
		o.OnWarning("the company files form " + form + ": " + m.formWarnings[form])
	}
	implied, stated := map[string]protocol.Indicator{}, slices.Concat(m.perShare, m.shares, m.unflagged)
	for name, filed := range f.Indicators() {
		in := m.Indicator(cmp.Or(m.indicators[name], name))
		in.Kind = cmp.Or(in.Kind, filed.Kind)
		if !matchesAny(stated, in.ID) {
			in.PerShare, in.Shares = filed.PerShare, filed.Shares
			implied[in.ID] = in
		}
		if o.Indicators != nil {
			o.Indicators[in.ID] = in
		}
	}
	if o.Table.Amendments == protocol.AmendmentsMerge {
		f.OmitUnchanged()
	} else {
		warnOfCopies(o)
	}
	warnOfFlags(o, implied)
}

// prepareChanges reports whether a mapping with changes_only leaves unchanged values to the
// destination. It warns if values that follow splits may be copied instead.
func prepareChanges(m *Mapping, o *SourceOptions) (inherits bool) {
	merges := o.Table.Amendments == protocol.AmendmentsMerge
	if m.changesOnly && !merges && (HasFlags(&o.Table) || len(m.perShare)+len(m.shares) > 0) {
		warnOfCopies(o)
	}
	return m.changesOnly && merges
}

func warnOfCopies(o *SourceOptions) {
	if o.OnWarning != nil {
		o.OnWarning(fmt.Sprintf("table %s does not merge amendments, so later declarations get copies of unchanged values, and copied "+
			"per-share values and share counts are not adjusted for the splits in between; run kamaitachi catalog set -table %s "+
			"-amendments merge, and import all its files again", o.Table.Name, shellword.Quote(o.Table.Name)))
	}
}

// warnOfFlags names the indicators of the destination that lack the flag of their unit.
func warnOfFlags(o *SourceOptions, implied map[string]protocol.Indicator) {
	const shown = 5
	var changes []string
	for _, in := range o.Table.Indicators {
		if flag := FlagOf(implied[in.ID]); flag != "" && !in.Retired && flag != FlagOf(in) {
			changes = append(changes, in.ID+"="+KindText(implied[in.ID]))
		}
	}
	if len(changes) > 0 && o.OnWarning != nil {
		o.OnWarning(fmt.Sprintf("%d indicators of table %s lack the flag of their unit, and so are wrong after a split; import into a "+
			"new table, or set each flag, as in kamaitachi catalog set -table %s %s",
			len(changes), o.Table.Name, shellword.Quote(o.Table.Name), shellword.Operands(changes[:min(len(changes), shown)]...)))
	}
}
