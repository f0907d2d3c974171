package pipeline

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
)

// Warnings logs each warning of a feed once. It is safe for concurrent use.
type Warnings struct {
	log    *slog.Logger
	warned sync.Map
	times  timesSeen

	listing, shape atomic.Bool // these warnings were logged; their examples vary
}

// Once logs a warning that every session would repeat.
func (w *Warnings) Once(text string) {
	if _, done := w.warned.LoadOrStore(text, true); !done {
		w.log.Warn(text)
	}
}

func (w *Warnings) ofDays(g *dataset.Guesses) {
	if text := g.DayWarning(); text != "" && !w.times.warned.Swap(true) {
		w.log.Warn(text)
	}
	if text := g.ListingWarning(); text != "" && !w.listing.Swap(true) {
		w.log.Warn(text)
	}
}

// ofMemberships warns if the rows of a link table seem to need another option.
func (w *Warnings) ofMemberships(rows map[string][]members.Row, days dataset.MemberDays) {
	if w.shape.Load() {
		return
	}
	if text := members.ListOf(rows).ShapeWarning(days, ""); text != "" && !w.shape.Swap(true) {
		w.log.Warn(text)
	}
}

// ofMidnights warns if all report dates so far seem to be days, but were read as times.
func (w *Warnings) ofMidnights() {
	if w.times.movedBack.Load() && !w.times.other.Load() {
		w.Once(dataset.MovedBackWarning)
	}
}

func (w *Warnings) ofContested(d *members.Difference) {
	if d.Contested.N > 0 {
		w.Once(fmt.Sprintf("another feed gives other values to the same attributes of %d subjects, such as %s, and the stored values stay; "+
			"keep each subject in one source, or ignore the column in one feed", d.Contested.N, d.Contested.First))
	}
}
