package destination

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// An offline import loads only the history that its rows reach into, so that one more day does not
// cost all earlier ones. It starts with the newest reports, and loads older ones as needed.
const (
	historyMargin   = 7 * protocol.SecondsPerDay // concurrent writes arrive out of order
	maxPartialLoads = 4                          // the next one loads everything
)

// load opens the engine with the reports from a date on, or with all of them.
func (l *Local) load(since protocol.Instant) error {
	if _, ok := l.store.Longest(); !ok || l.loads >= maxPartialLoads {
		since = protocol.Instant{}
	}
	e, err := engine.Open(l.store, engine.Options{NoSync: true, Since: since})
	if err == nil {
		l.engine, l.since, l.loads = e, since, l.loads+1
	}
	return err
}

// reach loads the reports from a date on, if they are not loaded. The caller must hold mu.
func (l *Local) reach(date int64) error {
	switch {
	case !l.since.Given || date >= l.since.Seconds:
		return nil
	case date <= protocol.MinTime+historyMargin:
		return l.load(protocol.Instant{})
	}
	return l.load(protocol.At(date - historyMargin))
}

// cover loads what a write depends on. The caller must hold mu.
func (l *Local) cover(w *protocol.Write) error {
	if l.since.Given && w.Put != nil {
		oldest := l.since.Seconds
		for i := range w.Put.Reports {
			oldest = min(oldest, w.Put.Reports[i].ReportDate)
		}
		if err := l.reach(oldest); err != nil {
			return err
		}
	}
	if l.engine.Covers(w) {
		return nil
	}
	return l.load(protocol.Instant{})
}

// engineFrom returns an engine that has the reports from a date on. Without a date it has at least
// the newest report of each series, which tells which subjects a table has.
func (l *Local) engineFrom(date protocol.Instant) (_ *engine.Engine, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if date.Given {
		err = l.reach(date.Seconds)
	}
	return l.engine, err
}

// subjects lists subjects. Their reports are counted only if a series may be long enough to match.
func (l *Local) subjects(q *protocol.ListSubjects, list *protocol.SubjectList) error {
	var from protocol.Instant
	if longest, _ := l.store.Longest(); q.MinReports > 0 && q.MinReports <= longest {
		from = protocol.At(protocol.MinTime)
	}
	e, err := l.engineFrom(from)
	if err != nil {
		return err
	}
	return e.Subjects(q, list)
}
