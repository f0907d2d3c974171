package feed

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// maxRemembered bounds the rows of a poll that are remembered, so that the next poll does not write
// its overlap again.
const maxRemembered = 1 << 18

// poller is a session that polls.
type poller struct {
	*session
	plan  *plan
	mark  *watermark // nil = every poll is a full comparison
	setup string
	due   time.Time // of the next poll; zero = the first

	seen    map[uint64]bool // the rows of the previous poll
	summary string          // of the recent watermarks at that poll
	since   time.Time       // from when they have had it
	settled bool            // that poll has read the final state of their rows
}

// newPoller checks a polled source. The result has no session yet.
func (f *Feeder) newPoller(ctx context.Context) (p *poller, err error) {
	p = &poller{}
	if p.plan, err = f.describe(ctx); err != nil {
		return nil, err
	}
	if p.setup = f.fingerprint(p.plan, f.o.Database.String(), f.o.Watermark); f.o.Watermark == "" {
		return p, nil
	}
	if p.mark, err = f.newWatermark(p.plan); err != nil {
		return nil, err
	}
	p.setup = f.fingerprint(p.plan, p.setup, fmt.Sprint(p.mark.kind))
	_, err = p.mark.readClock(ctx, f.o.Database)
	return p, err
}

// poll runs one session of polled feeds. They take turns, so that none writes during a rename.
func (g *Group) poll(ctx context.Context) (err error) {
	pollers := make([]*poller, len(g.feeders))
	for i, f := range g.feeders {
		if pollers[i], err = f.newPoller(ctx); err != nil {
			return f.named(err)
		}
	}
	var t team
	for i, p := range pollers {
		if p.session, err = t.join(ctx, g.feeders[i], p.plan); err != nil {
			return err
		}
	}
	return t.run(ctx, func(ctx context.Context) error {
		for {
			p := slices.MinFunc(pollers, func(a, b *poller) int { return a.due.Compare(b.due) })
			if err := pause.For(ctx, max(0, time.Until(p.due))); err != nil {
				return err
			}
			if err := p.poll(ctx); err != nil {
				return p.named(err)
			}
			if p.due.IsZero() {
				p.o.Log.Info("polling", "interval", p.o.Poll)
			}
			p.due = time.Now().Add(p.o.Poll)
			p.status.behindSince.Store(new(p.due)) // lag counts from when a poll is due
		}
	})
}

// poll reads the changes, or all rows if the watermark cannot be trusted.
func (p *poller) poll(ctx context.Context) error {
	if why := p.staleness(p.plan, p.setup); p.due.IsZero() && why != "" {
		p.o.Log.Info("copying the source", "reason", why)
		if err := p.requireCopy(ctx, nil); err != nil {
			return err
		}
		return p.compare(ctx, why)
	}
	w, db := p.mark, p.o.Database
	if w == nil {
		return p.compare(ctx, "")
	}
	age := time.Since(time.UnixMilli(p.cursor.Compared)).Abs() // the clock may step back
	uptime, err := w.readClock(ctx, db)
	if err != nil {
		return err
	}
	w.value, err = strconv.ParseInt(p.cursor.Position, 10, 64)
	// A source that has restarted may have been restored.
	if w.known = err == nil; !w.known || age >= min(p.o.Compare, uptime) || w.value > w.now || p.bad.unknown > 0 {
		return p.compare(ctx, "")
	}
	rows, err := db.Texts(ctx, strings.Replace(p.subquery(), "*", w.summary(db), 1)+" WHERE "+w.recent(db))
	if err != nil {
		return err
	}
	if newest, ok := w.parse(rows[0][0]); rows[0][0] == "" || ok && newest < w.value { // the source went back in time
		return p.compare(ctx, "")
	}
	if summary := w.position() + fmt.Sprint(rows); summary != p.summary {
		p.summary, p.since, p.settled = summary, time.Now(), false
	}
	condition := db.Quote(w.name) + " IS NULL"
	if !p.settled {
		condition, p.settled = condition+" OR "+w.recent(db), w.settled(time.Since(p.since))
	}
	return p.readChanges(ctx, condition)
}

// admit checks that a query has the columns of the session.
func (p *poller) admit(r *reader, err error) (*reader, error) {
	if err != nil {
		return nil, err
	}
	if !slices.Equal(r.columns, p.plan.columns) {
		r.close()
		return nil, fmt.Errorf("%w: the columns of the source have changed", errRestart)
	}
	if p.mark != nil {
		r.onRow = p.mark.observe
	}
	return r, nil
}

// compare mirrors the whole source, which finds deletes, key changes and late commits.
func (p *poller) compare(ctx context.Context, why string) error {
	if p.seen, p.summary = nil, ""; p.mark != nil {
		p.mark.known = false
	}
	return p.copy(ctx, why, func() (*reader, error) { return p.admit(p.readAll(ctx, "")) },
		func(c *cursor) { c.Position, c.Setup = p.mark.position(), p.setup })
}

// readChanges writes the rows of a condition, except those that the previous poll has written.
func (p *poller) readChanges(ctx context.Context, condition string) error {
	r, err := p.admit(p.read(ctx, sqldb.Query{SQL: p.subquery() + " WHERE " + condition + " ORDER BY " + p.o.Database.Quote(p.mark.name)}))
	if err != nil {
		return err
	}
	defer r.close()
	b, seen := p.newBatch(r.plan), map[uint64]bool{}
	for err = r.nextRow(); err == nil; err = r.nextRow() {
		hash := p.hash(&r.row)
		if len(seen) < maxRemembered {
			seen[hash] = true
		}
		if p.seen[hash] {
			continue
		}
		b.remove(&r.row, 0) // a row that has become bad loses its report, as in a copy
		if err := b.put(&r.row, 0); err != nil {
			return p.requireCopy(ctx, err)
		}
		if b.open.bytes > partBytes {
			if err := b.store(ctx, b.open.take(), p.cursor.Position, commit{}); err != nil {
				return err
			}
		}
	}
	if err != io.EOF {
		return err
	}
	if len(seen) > 0 || !p.settled { // otherwise the recent rows were not read
		p.seen = seen
	}
	return b.store(ctx, b.open.take(), p.mark.position(), commit{})
}
