package asof

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file encodes the moments on which shards agree during a query. A change of these bytes needs
// a new exchange.Reads.

// EncodeRow encodes the moment and the report types of an evaluation whose moment comes from OfRow.
// It encodes report types by name, because their numbers differ between nodes.
func (e *Evaluation) EncodeRow(rt *model.Root) string {
	m := &e.Moment
	var othersKnown protocol.Instant
	if m.known != m.ownKnown {
		othersKnown = protocol.At(m.known)
	}
	ownKnown := instantOf(m.ownKnown)
	var w partial.Writer
	w.Instant(m.At())
	w.Instant(othersKnown)
	w.Bool(m.shares.Given)
	w.Int64(m.shares.Day)
	w.Instant(m.shares.Known)
	w.Bool(ownKnown.Given)
	w.Int64(ownKnown.Seconds)
	w.Bool(e.Types.Ranked)
	w.Bool(e.Types.NoTypes)
	w.Bool(m.lagged)
	for _, typ := range e.Types.Types {
		w.String(rt.Types()[typ])
	}
	return string(w)
}

// DecodeRow reverses EncodeRow, for a row of the table in a slot.
func DecodeRow(rt *model.Root, slot int, encoded string) (Evaluation, error) {
	in := partial.NewReader([]byte(encoded))
	m := unlimited(slot)
	m.at = limitOf(in.Instant())
	othersKnown := limitOf(in.Instant())
	m.shares = ShareBasis{Given: in.Bool(), Day: in.Int64(), Known: in.Instant()}
	m.ownKnown = limitOf(protocol.Instant{Given: in.Bool(), Seconds: in.Int64()})
	m.known = min(m.ownKnown, othersKnown)
	types := series.TypeChoice{Ranked: in.Bool(), NoTypes: in.Bool()}
	m.lagged = in.Bool()
	m.day, m.agesFromDay = dayOfTime(m.at), true
	m.storedOwn = rt.Catalog().HoldsEstimates(slot)
	for in.More() {
		// All shards know all report types, so an unknown type means that the message is malformed.
		typ, ok := rt.FindType(in.String())
		types.Types = append(types.Types, typ)
		if !ok {
			in.Fail()
		}
	}
	return Evaluation{Moment: m, Types: types}, in.Close()
}

// Encode returns the form in which shards exchange a step.
func (s Step) Encode() string {
	var w partial.Writer
	w.Int64(s.at)
	w.Int64(s.known)
	w.Bool(s.lagged)
	w.Bool(s.stepEnd != noLimit)
	if s.stepEnd != noLimit {
		w.Int64(s.stepEnd)
	}
	if s.period.Given {
		w.Bool(s.period.Monthly)
		w.Int64(s.period.First)
		w.Int64(s.period.Until)
	}
	return string(w)
}

// DecodeStep reverses Step.Encode.
func DecodeStep(encoded string) (Step, error) {
	in := partial.NewReader([]byte(encoded))
	s := Step{at: in.Int64(), known: in.Int64(), lagged: in.Bool(), stepEnd: noLimit}
	if in.Bool() {
		s.stepEnd = in.Int64()
	}
	if in.More() {
		s.period = Period{Given: true, Monthly: in.Bool(), First: in.Int64(), Until: in.Int64()}
	}
	return s, in.Close()
}
