// Package hiding implements the key hide-missing: it hides the subjects whose IDs a feed's source
// does not return, and shows them when they are back. The state is in the tags of the subjects, so
// any step can be interrupted and repeated.
package hiding

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrMost means that the source lacks so many subjects that it is more likely broken.
var ErrMost = errors.New("more than half of the subjects would be hidden")

// Directory is the part of subjects.Directory that a Hider uses.
type Directory interface {
	Use(context.Context, func() error) error
	IDOf(*protocol.Subject) string
	Equality() sqldb.Equality
}

// Options configure a Hider.
type Options struct {
	Feed      string
	List      importer.Lister
	Directory Directory
	// Peers returns the names of the other feeds that hide their missing subjects.
	Peers func(context.Context) ([]string, error)
	Log   *slog.Logger
}

// Write stores updates of subjects.
type Write func(context.Context, []protocol.SubjectUpdate) error

// Hider hides and shows the subjects of one feed. Only Send is safe for concurrent use.
type Hider struct {
	o       Options
	visible map[string]bool // the IDs whose subjects the last Apply left visible
}

// New returns the Hider of a feed.
func New(o Options) *Hider { return &Hider{o: o} }

// Resume begins a session, before which another feeder may have written.
func (h *Hider) Resume() { h.visible = nil }

// Rows says which IDs the source has. A bad row counts, if its ID can be read.
type Rows struct {
	Returned map[string]bool // false = the row was deleted
	Whole    bool            // all other IDs are missing; otherwise they are unchanged

	settled bool // the subjects have the IDs as the rows spell them
}

// Plan is what must change so that the subjects agree with some Rows.
type Plan struct {
	Hide, Show []protocol.SubjectUpdate

	had, lost int // visible subjects that have had a row, and those of them in Hide
	visible   map[string]bool
	folded    map[string]bool // the returned IDs in any spelling, until they are settled
}

// Check returns ErrMost if the plan hides more than half of the feed's visible subjects.
func (p *Plan) Check() error {
	if 2*p.lost > p.had {
		return fmt.Errorf("%w: the source lacks %d of %d", ErrMost, p.lost, p.had)
	}
	return nil
}

// isPlaceholder reports whether a key is FEED~ID, which has the reports of an ID without a key.
func (h *Hider) isPlaceholder(key string) bool {
	n := len(h.o.Feed)
	return len(key) > n && key[n] == '~' && key[:n] == h.o.Feed
}

// Plan compares the subjects with the source, and writes nothing.
func (h *Hider) Plan(ctx context.Context, rows Rows) (*Plan, error) {
	peers, err := h.o.Peers(ctx)
	if err != nil {
		return nil, err
	}
	p := &Plan{visible: map[string]bool{}, folded: map[string]bool{}}
	for id, returned := range rows.Returned {
		if returned && !rows.settled {
			p.folded[h.o.Directory.Equality().Fold(id)] = true
		}
	}
	q := protocol.ListSubjects{At: protocol.At(protocol.MinTime)}
	return p, h.o.List.Each(ctx, q, func(s *protocol.Subject, _ []protocol.SubjectVersion) { h.judge(p, s, rows, peers) })
}

// judge adds a subject to a plan. A row may move between the sources of two peers, so a subject
// stays visible while one of them returns it.
func (h *Hider) judge(p *Plan, s *protocol.Subject, rows Rows, peers []string) {
	id, owners := h.o.Directory.IDOf(s), hidden.Owners(s)
	wasVisible := !slices.Contains(owners, h.o.Feed)
	if h.isPlaceholder(s.Key) {
		if wasVisible {
			p.Hide = append(p.Hide, update(s, append(owners, h.o.Feed)))
		}
		return
	}
	if id == "" {
		return
	}
	if wasVisible {
		p.had++
	}
	switch returned, known := rows.Returned[id]; {
	case returned:
		p.visible[id] = true
		if others := ownersExcept(s, append([]string{h.o.Feed}, peers...)); len(others) < len(owners) {
			p.Show = append(p.Show, update(s, others))
		}
	case !known && !rows.Whole:
		p.visible[id] = h.visible[id]
	case wasVisible && !returnedByAny(s, peers) && !p.folded[h.o.Directory.Equality().Fold(id)]:
		p.lost++
		p.Hide = append(p.Hide, update(s, append(owners, h.o.Feed)))
	}
}

// returnedByAny reports whether a subject has the tag FEED_key of one of some feeds.
func returnedByAny(s *protocol.Subject, feeds []string) bool {
	return slices.ContainsFunc(s.Tags, func(t protocol.Tag) bool {
		feed, ok := strings.CutSuffix(t.Kind, "_key")
		return ok && slices.Contains(feeds, feed)
	})
}

func ownersExcept(s *protocol.Subject, feeds []string) []string {
	return slices.DeleteFunc(hidden.Owners(s), func(owner string) bool { return slices.Contains(feeds, owner) })
}

// update is hidden.Update with copies of the texts, which belong to a page of a listing.
func update(s *protocol.Subject, owners []string) protocol.SubjectUpdate {
	for i := range owners {
		owners[i] = strings.Clone(owners[i])
	}
	return hidden.Update(strings.Clone(s.Key), owners...)
}

// Apply makes the subjects agree with the source. settle gives them their keys. Apply hides before
// settle and shows after it, so that no query sees a temporary key of a hidden subject. Unless
// hideMost is set, it may fail with ErrMost, and has then changed nothing.
func (h *Hider) Apply(ctx context.Context, write Write, rows Rows, hideMost bool, settle func() error) error {
	if h.unchangedBy(rows) {
		return settle()
	}
	step := func() error { return h.step(ctx, write, rows, hideMost) }
	err := h.o.Directory.Use(ctx, step)
	if err == nil {
		err = settle()
	}
	if err == nil {
		rows.settled = true
		err = h.o.Directory.Use(ctx, step)
	}
	if err != nil {
		h.visible = nil
	}
	return err
}

// unchangedBy reports whether the rows only update subjects that are known to be visible.
func (h *Hider) unchangedBy(rows Rows) bool {
	for id, returned := range rows.Returned {
		if !returned || !h.visible[id] {
			return false
		}
	}
	return !rows.Whole
}

// step writes a new plan. It shows only subjects that are settled.
func (h *Hider) step(ctx context.Context, write Write, rows Rows, hideMost bool) error {
	p, err := h.Plan(ctx, rows)
	if err != nil {
		return err
	}
	if err := p.Check(); err != nil && !hideMost {
		return err
	}
	updates := p.Hide
	if rows.settled {
		updates, h.visible = append(updates, p.Show...), p.visible
	}
	if len(updates) == 0 {
		return nil
	}
	if err := write(ctx, updates); err != nil {
		return err
	}
	h.o.Log.Info("changed which subjects are hidden", "hidden", len(p.Hide), "shown", len(updates)-len(p.Hide), "example", updates[0].Key)
	return nil
}

// Send sends a write of a feed that refers to the subjects. The same write hides the placeholders
// that it names, so their first reports are never visible.
func (h *Hider) Send(req *protocol.FeedWrite, send func(*protocol.FeedWrite) error) error {
	var keys []string
	for i := range req.Put.Reports {
		if key := req.Put.Reports[i].Subject; h.isPlaceholder(key) {
			keys = append(keys, key)
		}
	}
	for i := range req.Subjects {
		if key := req.Subjects[i].Key; h.isPlaceholder(key) {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return send(req)
	}
	slices.Sort(keys)
	hiding := *req
	hiding.Subjects = slices.Clone(req.Subjects)
	for _, key := range slices.Compact(keys) {
		hiding.Subjects = append(hiding.Subjects, hidden.Update(key, h.o.Feed))
	}
	return send(&hiding)
}

// Release returns the updates after which a feed hides no subject.
func Release(ctx context.Context, list importer.Lister, feed string) (updates []protocol.SubjectUpdate, err error) {
	q := protocol.ListSubjects{Tags: []protocol.Tag{{Kind: hidden.Kind, Text: feed}}}
	err = list.Each(ctx, q, func(s *protocol.Subject, _ []protocol.SubjectVersion) {
		updates = append(updates, update(s, ownersExcept(s, []string{feed})))
	})
	return updates, err
}
