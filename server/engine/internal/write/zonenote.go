package write

import (
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Nodes may differ in their zone data, so applying a write never reads them. The node that accepts
// the write does (Localize), and adds a note to its survey. If another entry changes the zone in
// between, all nodes see that the note is missing or outdated, and the accepting node starts again.

// ZoneNote has the settings of a table for which a write was prepared.
type ZoneNote struct {
	Zone  string
	Daily bool
	Leads marketzone.Leads // only if the write changes these settings
}

func noteOf(t *protocol.Table) ZoneNote {
	return ZoneNote{Zone: t.MarketZone, Daily: times.StoresDays(t)}
}

func (z ZoneNote) sameSettings(other ZoneNote) bool {
	return z.Zone == other.Zone && z.Daily == other.Daily
}

// ZonesOf returns the notes in the survey of a write. A malformed survey has none.
func ZonesOf(w *protocol.Write) []ZoneNote {
	var s Survey
	if w.Survey == "" || s.Decode([]byte(w.Survey)) != nil {
		return nil
	}
	return s.Zones
}

// surveyOf returns a survey that has only notes; "" for none.
func surveyOf(notes []ZoneNote) string {
	if len(notes) == 0 {
		return ""
	}
	return string((&Survey{Zones: notes}).Encode())
}

func writeZones(w *partial.Writer, notes []ZoneNote) {
	w.Int(len(notes))
	for _, note := range notes {
		w.String(note.Zone)
		w.Bool(note.Daily)
		w.Int(len(note.Leads))
		for _, lead := range note.Leads {
			w.Int64(lead.From)
			w.Int64(lead.Seconds)
		}
	}
}

func readZones(r *partial.Reader) (notes []ZoneNote) {
	for range r.Count(protocol.MaxTables + 1) {
		note := ZoneNote{Zone: r.String(), Daily: r.Bool()}
		for range r.Len() {
			note.Leads = append(note.Leads, marketzone.Lead{From: r.Int64(), Seconds: r.Int64()})
		}
		notes = append(notes, note)
	}
	return notes
}
