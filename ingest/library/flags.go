package library

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// isPrice reports whether the rule adjusted of check can judge the role's column.
func (r *role) isPrice() bool {
	return r.In == inPrices && r.Flag == dataset.FlagPerShare && !r.Erratic
}

// mayBeRestated reports whether the data decides that the vendor has adjusted the role's column.
// For prices, volumes and their dividends, the close decides.
func (r *role) mayBeRestated() bool {
	return r.In == inReports && r.Flag != "" || r.In == inDaily && r.Flag == dataset.FlagShares
}

// flagInference compares the columns that splits change with the ratios.
type flagInference struct {
	*inference
	flagged    []*role
	ratios     string // The setting splits for the tables that have none, as TABLE.COLUMN.
	trusted    bool   // A table has these ratios already, or a column follows them.
	suspect    bool   // A column contradicts these ratios, and none follows them.
	presume    bool   // A column that no split has tested counts as traded or as filed.
	levelSoFar bool   // A filing after a split has the shares of the filings before it.
	samples    map[string]*check.Splits
	prices     map[priceTest]map[string]check.Basis
	measured   map[*role]check.Basis // It has what the values of each column show.
	bases      map[*role]check.Basis // It also has what follows from similar columns.
}

// inferFlags finds the flags, and the setting splits that makes them take effect.
func (i *inference) inferFlags(ctx context.Context, o *Options) error {
	f := &flagInference{inference: i, samples: map[string]*check.Splits{}, measured: map[*role]check.Basis{},
		bases: map[*role]check.Basis{}, prices: map[priceTest]map[string]check.Basis{}}
	if err := f.chooseRoles(o.Adjusted != nil && *o.Adjusted); err != nil || len(f.flagged) == 0 {
		return err
	}
	if err := f.chooseRatios(ctx); err != nil || f.ratios == "" {
		return err
	}
	for _, r := range f.flagged {
		basis, err := f.measure(ctx, r, cmp.Or(i.layout.found[r].table.Splits, f.ratios))
		if errors.Is(err, check.ErrFactors) {
			return nil // The user has named these ratios, and check reports them.
		} else if err != nil {
			return err
		}
		f.trusted = f.trusted || basis == check.BasisOwnDay && !r.Erratic
		f.measured[r] = basis
	}
	inverted, err := f.followsInverse(ctx)
	if err != nil {
		return err
	}
	if inverted != nil {
		f.Open = append(f.Open, fmt.Sprintf("The ratios in %s look inverted, because %s changes by their inverse. Import them as the new shares "+
			"for each old share, such as 2 for a 2-for-1 split.", f.ratios, inverted))
		f.markContradicted(func(*role) bool { return true })
		return nil
	}
	for _, r := range f.flagged {
		f.bases[r] = f.basisOf(r)
	}
	f.suspect = f.anyShows(check.BasisUnclear) && !f.anyShows(check.BasisOwnDay)
	holder, _ := tableref.Ratios(f.layout.catalog, byname.StoredSplits(f.stored, f.ratios))
	f.presume = o.Presume && !f.suspect && !f.layout.isOtherMarket(holder)
	if columns := f.markContradicted(f.contradictsFlag); len(columns) > 0 {
		f.Open = append(f.Open, fmt.Sprintf("The splits in %s do not confirm the flags of %s. Correct the ratios or the values, "+
			"or clear the flags of values that their source has adjusted (docs/guides/markets.md#splits).", f.ratios, strings.Join(columns, ", ")))
	}
	f.settle()
	return nil
}

// anyShows reports whether the values of a column show a basis. An erratic column is no evidence.
func (f *flagInference) anyShows(basis check.Basis) bool {
	return slices.ContainsFunc(f.flagged, func(r *role) bool { return !r.Erratic && f.measured[r] == basis })
}

// contradictsFlag reports whether adjusting the column of a role by the ratios would falsify it.
func (f *flagInference) contradictsFlag(r *role) bool {
	if like := findRole(r.Like); r.Erratic {
		return slices.Contains(f.flagged, like) && f.contradictsFlag(like)
	}
	return f.suspect || f.bases[r] == check.BasisUnclear || f.bases[r] == check.BasisAdjusted
}

// markContradicted records and returns the columns that the node adjusts although the data
// contradicts it. The formulas then treat them like columns that nothing adjusts.
func (f *flagInference) markContradicted(isContradicted func(*role) bool) (columns []string) {
	for _, r := range f.flagged {
		if c := f.layout.found[r]; c.adjustedByNode() && isContradicted(r) {
			f.evidence.contradicted[c.String()] = true
			columns = append(columns, c.String())
		}
	}
	return columns
}

// presumes reports whether the column of a role gets its flag without evidence. Beside prices that
// their vendor has adjusted, or after a filing that ignores a split, restated reports are as likely
// as reports as filed.
func (f *flagInference) presumes(r *role) bool {
	closing := findRole("close")
	c := f.layout.found[closing]
	vendorAdjusts := c != nil && c.name.Adjusted || f.bases[closing] == check.BasisAdjusted
	return f.presume && f.bases[r] == check.BasisUnknown && !vendorAdjusts && (r.In != inReports || !f.levelSoFar)
}

// followsInverse returns a column that follows the inverse of the ratios, provided that no column
// follows the ratios themselves. Otherwise it returns nil.
func (f *flagInference) followsInverse(ctx context.Context) (*column, error) {
	splits := f.samples[f.ratios]
	if splits == nil || f.anyShows(check.BasisOwnDay) {
		return nil, nil
	}
	for _, r := range f.flagged {
		if r.Erratic || f.measured[r] != check.BasisUnclear {
			continue
		}
		basis, err := f.compare(ctx, r, splits.Inverse(), f.ratios)
		if err != nil {
			return nil, err
		}
		if basis == check.BasisOwnDay {
			return f.layout.found[r], nil
		}
	}
	return nil, nil
}

// chooseRoles keeps the roles that may get a flag. Prices with a cumulative factor get none: the
// library's formulas and the user's multiply them by it, and would then adjust them twice.
func (f *flagInference) chooseRoles(vendorAdjusted bool) error {
	l := f.layout
	hasFactor := false
	if slices.Contains(f.roles, findRole("close")) && !l.found[findRole("close")].adjustedByNode() {
		_, err := l.column(findRole("adj_factor"))
		if err != nil && !errors.As(err, new(lack)) {
			return err
		}
		hasFactor = err == nil
	}
	for _, r := range f.roles {
		c := l.found[r]
		// Beside other prices than the vendor's, a name is weak evidence, and the data tests it.
		declared := c.table == l.prices && vendorAdjusted ||
			c.table != l.prices && c.name.Adjusted && (l.prices == nil || l.found[findRole("close")].name.Adjusted)
		if r.Flag != "" && !declared && (r.In == inReports || !hasFactor) {
			f.flagged = append(f.flagged, r)
		}
	}
	return nil
}

// chooseRatios finds the column of the split ratios: that of -role, or the one that a table of the
// roles uses, or else the first column with a name of the role split that the prices can judge.
func (f *flagInference) chooseRatios(ctx context.Context) error {
	l, split := f.layout, findRole("split")
	var candidates []*column
	if c, chosen := l.overrides[split]; chosen && c != nil {
		candidates = append(candidates, c)
	} else if !chosen {
		for _, r := range f.roles {
			if holder, id := tableref.Ratios(l.catalog, l.found[r].table.Splits); holder != nil {
				f.ratios, f.trusted = holder.Name+"."+id, true
				return nil
			}
		}
		candidates = l.ratioColumns()
	}
	for _, c := range candidates {
		basis := check.BasisUnknown
		_, err := f.sample(ctx, c.String())
		if err == nil && f.flagged[0].isPrice() {
			basis, err = f.measure(ctx, f.flagged[0], c.String())
		}
		switch {
		case errors.Is(err, check.ErrFactors):
			f.Open = append(f.Open, fmt.Sprintf("%s is not used for splits, because %v. If it has such factors, add -role %s.", c, err,
				shellword.Quote("adj_factor="+c.String())))
		case err != nil:
			return err
		case basis != check.BasisUnknown:
			f.ratios = c.String()
			return nil
		default:
			f.ratios = cmp.Or(f.ratios, c.String())
		}
	}
	return nil
}

// sample returns the splits of a column of ratios, or nil if the user may not read it.
func (f *flagInference) sample(ctx context.Context, ratios string) (*check.Splits, error) {
	if s, known := f.samples[ratios]; known {
		return s, nil
	}
	s, err := check.SampleSplits(ctx, f.source, f.stored, byname.StoredSplits(f.stored, ratios))
	switch {
	case errors.Is(err, protocol.ErrForbidden):
		s = nil
	case errors.Is(err, check.ErrFactors):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("read the split ratios in %s: %w", ratios, err)
	}
	f.samples[ratios] = s
	return s, nil
}

// measure returns what the column of a role does at the splits.
func (f *flagInference) measure(ctx context.Context, r *role, ratios string) (check.Basis, error) {
	splits, err := f.sample(ctx, ratios)
	if splits == nil {
		return check.BasisUnknown, err
	}
	return f.compare(ctx, r, splits, ratios)
}

// compare is measure for a given sample. ratios names the sample's column in errors.
func (f *flagInference) compare(ctx context.Context, r *role, splits *check.Splits, ratios string) (basis check.Basis, err error) {
	c := f.layout.found[r]
	q := check.Quantity{ID: c.indicator.ID, PerShare: r.Flag == dataset.FlagPerShare, Erratic: r.Erratic}
	if total := f.layout.found[findRole(r.Total)]; total != nil && total.table == c.table {
		q.Total = total.indicator.ID
	}
	if r.isPrice() {
		basis, err = f.comparePrice(ctx, c, splits)
	} else if r.Total == "" || q.Total != "" {
		basis, err = splits.Quantity(ctx, c.table, q)
	}
	if err != nil && !errors.Is(err, protocol.ErrForbidden) {
		return basis, fmt.Errorf("compare %s with the split ratios in %s: %w", c, ratios, err)
	}
	if basis == check.BasisLevelSoFar {
		f.levelSoFar, basis = true, check.BasisUnknown
	}
	return basis, nil
}

// priceTest identifies the comparison of a table's prices with a sample.
type priceTest struct {
	table  *protocol.Table
	splits *check.Splits
}

// comparePrice returns the basis of a price. All prices of its table are read at once, because each
// subject of the sample takes a request.
func (f *flagInference) comparePrice(ctx context.Context, c *column, splits *check.Splits) (_ check.Basis, err error) {
	test := priceTest{c.table, splits}
	if f.prices[test] == nil {
		var ids []string
		for _, r := range f.flagged {
			if other := f.layout.found[r]; r.isPrice() && other.table == c.table {
				ids = append(ids, other.indicator.ID)
			}
		}
		f.prices[test], err = splits.Prices(ctx, c.table, ids)
	}
	return f.prices[test][c.indicator.ID], err
}

// basisOf returns the basis of a role's values or, if they show none, that of the role Like. Where
// the user has flagged only that other column, the difference may be intended, so it stays.
func (f *flagInference) basisOf(r *role) check.Basis {
	own, like := f.measured[r], findRole(r.Like)
	undecided := own == check.BasisUnknown || own == check.BasisUnclear && (r.Erratic || r.isPrice())
	leader := f.layout.found[like]
	if !undecided || leader == nil || r.In == inReports && leader.table != f.layout.found[r].table {
		return own
	}
	basis := f.basisOf(like)
	if basis == check.BasisOwnDay && leader.adjustedByNode() {
		return check.BasisUnknown
	}
	return basis
}

// settle turns the bases into settings, and into commands for the rest.
func (f *flagInference) settle() {
	var unknown, unclear changes
	var adjusted []string
	for _, r := range f.flagged {
		c := f.layout.found[r]
		basis, flagged := f.bases[r], dataset.FlagOf(*c.indicator) != ""
		vendorsClose := c.table == f.layout.prices && f.layout.found[findRole("close")].name.Adjusted
		if c.table != f.layout.prices && c.name.Adjusted {
			if f.measured[r] != check.BasisOwnDay {
				continue
			}
			f.evidence.restated[c.String()] = false
		}
		into := &unknown
		switch {
		case flagged && c.table.Splits != "":
			if basis == check.BasisAdjusted {
				in := f.adjustedTwice.indicator(c)
				in.NotPerShare, in.NotShares = c.indicator.PerShare, c.indicator.Shares
			}
			continue
		case basis == check.BasisAdjusted:
			if !vendorsClose {
				adjusted = append(adjusted, c.String())
			}
			if r.mayBeRestated() {
				f.evidence.restated[c.String()] = true
			}
			continue
		case basis == check.BasisUnclear:
			into = &unclear
		case f.contradicted(c.table):
			continue
		case basis == check.BasisOwnDay && f.trusted, flagged && f.trusted, f.presumes(r):
			into = &f.confirmed
		case vendorsClose:
			continue
		}
		if c.table.Splits == "" {
			into.table(c.table.Name).Splits = f.ratios
		}
		if !flagged {
			in := into.indicator(c)
			in.PerShare, in.Shares = r.Flag == dataset.FlagPerShare, r.Flag == dataset.FlagShares
		}
	}
	f.nameRatiosOfAdjustedPrices()
	f.leaveOpen("The splits in "+f.ratios+" do not show yet whether these values are as traded and as filed. If they are, run", unknown)
	f.leaveOpen("These values do not change by the ratios in "+f.ratios+", which must be the new shares for each old share, on the ex-date. "+
		"Correct the ratios or the values, or else run", unclear)
	if len(adjusted) > 0 {
		f.notes = append(f.notes, fmt.Sprintf("These columns stay level at the splits in %s, so their source has adjusted them, and they must have no flag: %s. "+
			"After a stock's next split, its figures on them are wrong until you import its whole history again.",
			f.ratios, strings.Join(adjusted, ", ")))
	}
}

// contradicted reports whether the setting splits would activate a flag of a table that the data
// contradicts.
func (f *flagInference) contradicted(t *protocol.Table) bool {
	return t.Splits == "" && slices.ContainsFunc(f.flagged, func(r *role) bool {
		c := f.layout.found[r]
		return c.table == t && dataset.FlagOf(*c.indicator) != "" && (f.bases[r] == check.BasisAdjusted || f.bases[r] == check.BasisUnclear)
	})
}

// nameRatiosOfAdjustedPrices gives the setting splits to prices that their vendor has adjusted.
// Without flags it changes no value, and it lets the library see that the prices are adjusted.
func (f *flagInference) nameRatiosOfAdjustedPrices() {
	t := f.layout.prices
	if f.bases[findRole("close")] == check.BasisAdjusted && f.trusted && t.Splits == "" && !dataset.HasFlags(t) {
		f.confirmed.table(t.Name).Splits = f.ratios
	}
}
