package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// tablePart is an optional part of a table record (FORMAT.md). A new property of tables or
// indicators is a new row of tableParts, and needs no new record version.
type tablePart struct {
	tag uint64
	// encode returns the data of the part; empty = the table does not have it.
	encode func(t *protocol.Table) []byte
	// decode reads all data of the part into a table that has its indicators.
	decode func(r *reader, t *protocol.Table)
}

// tableParts are ordered by tag. Tags are stored, so they are never changed or reused.
var tableParts = []tablePart{
	{1, func(t *protocol.Table) []byte { return optionalText(t.Keep) }, decodeKeep},
	{2, encodeReportTypes, decodeReportTypes},
	{3, encodeAmendments, decodeAmendments},
	{4, func(t *protocol.Table) []byte { return optionalText(t.Splits) }, func(r *reader, t *protocol.Table) { t.Splits = r.text() }},
	{5, encodePerShare, decodePerShare},
	{6, encodeFormats, decodeFormats},
	{7, encodeFormulas, decodeFormulas},
	{8, encodeScreens, decodeScreens},
	{9, encodePlacement, decodePlacement},
	{10, encodeShares, decodeShares},
	{11, func(t *protocol.Table) []byte { return optionalText(t.MarketZone) }, func(r *reader, t *protocol.Table) { t.MarketZone = r.text() }},
	{12, encodeFresh, decodeFresh},
	{13, encodeCalendars, decodeCalendars},
	{14, func(t *protocol.Table) []byte { return optionalFlag(t.LocalMidnights) }, decodeLocalMidnights},
	{15, func(t *protocol.Table) []byte { return optionalText(t.RowsTable) }, func(r *reader, t *protocol.Table) { t.RowsTable = r.text() }},
	{16, func(t *protocol.Table) []byte { return optionalText(t.Overdue) }, decodeOverdue},
	{17, func(t *protocol.Table) []byte { return optionalFlag(t.Forecasts) }, decodeForecasts},
}

// hasParts reports whether a table needs any optional part.
func hasParts(t *protocol.Table) bool {
	return slices.ContainsFunc(tableParts, func(p tablePart) bool { return len(p.encode(t)) > 0 })
}

// appendParts appends the parts that a table has. They extend to the end of the record.
func appendParts(dst []byte, t *protocol.Table) []byte {
	for _, p := range tableParts {
		if data := p.encode(t); len(data) > 0 {
			dst = append(binary.AppendUvarint(binary.AppendUvarint(dst, p.tag), uint64(len(data))), data...)
		}
	}
	return dst
}

// parts reads the rest of a record. It accepts only what appendParts writes.
func (r *reader) parts(t *protocol.Table) {
	for last := uint64(0); len(r.b) > 0; {
		tag, data := r.uvarint(), r.view()
		at := slices.IndexFunc(tableParts, func(p tablePart) bool { return p.tag == tag })
		switch {
		case r.err != nil:
		case tag <= last:
			r.fail(fmt.Errorf("its part %d follows part %d", tag, last))
		case at < 0:
			r.fail(newer.Errorf("it has a part that this program does not know (%d)", tag))
		default:
			part := reader{b: data}
			tableParts[at].decode(&part, t)
			if err := part.end(); err != nil {
				r.fail(fmt.Errorf("its part %d: %w", tag, err))
			} else if len(data) == 0 || !slices.Equal(tableParts[at].encode(t), data) {
				r.fail(fmt.Errorf("its part %d is not in canonical form", tag))
			}
		}
		last = tag
	}
}

func optionalText(text string) []byte {
	if text == "" {
		return nil
	}
	return appendText(nil, text)
}

func decodeKeep(r *reader, t *protocol.Table) {
	t.Keep = r.text()
	if _, err := protocol.ParseRetention(t.Keep); err != nil {
		r.fail(err)
	}
}

func encodeReportTypes(t *protocol.Table) (data []byte) {
	for _, typ := range t.ReportTypes {
		data = appendText(data, typ)
	}
	return data
}

func decodeReportTypes(r *reader, t *protocol.Table) {
	for len(r.b) > 0 && len(t.ReportTypes) < protocol.MaxReportTypes {
		t.ReportTypes = append(t.ReportTypes, r.text())
	}
}

func encodeAmendments(t *protocol.Table) []byte {
	if t.Amendments != protocol.AmendmentsMerge {
		return nil
	}
	return []byte{byte(t.Amendments)}
}

func decodeAmendments(r *reader, t *protocol.Table) {
	t.Amendments = protocol.Amendments(r.choice("amendments", uint64(protocol.AmendmentsMerge)))
}

func encodePlacement(t *protocol.Table) []byte {
	if t.Placement != protocol.PlacementSplit {
		return nil
	}
	return []byte{byte(t.Placement)}
}

func decodePlacement(r *reader, t *protocol.Table) {
	t.Placement = protocol.Placement(r.choice("placement", uint64(protocol.PlacementSplit)))
}

func optionalFlag(isSet bool) []byte {
	if !isSet {
		return nil
	}
	return []byte{1}
}

func decodeLocalMidnights(r *reader, t *protocol.Table) {
	t.LocalMidnights = r.choice("local midnights", 1) == 1
}

func decodeOverdue(r *reader, t *protocol.Table) {
	t.Overdue = r.text()
	if err := protocol.CheckOverdue(t.Overdue); err != nil {
		r.fail(err)
	}
}

func decodeForecasts(r *reader, t *protocol.Table) {
	t.Forecasts = r.choice("forecasts", 1) == 1
}

// encodePerShare lists the positions of the indicators whose flag differs from what their unit
// implies.
func encodePerShare(t *protocol.Table) (data []byte) {
	for i := range t.Indicators {
		if in := &t.Indicators[i]; in.PerShare != in.UnitIsPerShare() {
			data = binary.AppendUvarint(data, uint64(i))
		}
	}
	return data
}

func decodePerShare(r *reader, t *protocol.Table) {
	r.indicators(t, func(in *protocol.Indicator) { in.PerShare = !in.UnitIsPerShare() })
}

// encodeShares lists the positions of the indicators that are numbers of shares.
func encodeShares(t *protocol.Table) (data []byte) {
	for i := range t.Indicators {
		if t.Indicators[i].Shares {
			data = binary.AppendUvarint(data, uint64(i))
		}
	}
	return data
}

func decodeShares(r *reader, t *protocol.Table) {
	r.indicators(t, func(in *protocol.Indicator) { in.Shares = true })
}

// indicators reads a list of positions, and calls visit with the indicator at each.
func (r *reader) indicators(t *protocol.Table, visit func(*protocol.Indicator)) {
	for len(r.b) > 0 {
		at := r.uvarint()
		if at >= uint64(len(t.Indicators)) {
			r.fail(fmt.Errorf("position %d of %d indicators", at, len(t.Indicators)))
			return
		}
		visit(&t.Indicators[at])
	}
}

// checkParts returns an error for settings that could not be read back.
func checkParts(t *protocol.Table) error {
	_, err := protocol.ParseRetention(t.Keep)
	if err == nil {
		err = errors.Join(protocol.CheckReportTypes(t.ReportTypes), protocol.CheckOverdue(t.Overdue), checkDefinitions(t), checkCalendars(t))
	}
	if err != nil {
		return fmt.Errorf("%w: table %q: %w", ErrInvalid, t.Name, err)
	}
	return nil
}
