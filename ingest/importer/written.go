package importer

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// defaultSpanKeys bounds the memory of writtenKeys at about 25 MiB.
const defaultSpanKeys = 200_000

// reportKey is the identity of a report.
type reportKey struct {
	subject, reportType string
	reportDate          int64
	declareDate         protocol.Instant
}

// writtenKeys are the identities of the reports that a span has written.
type writtenKeys struct {
	limit  int // of recent
	recent map[reportKey]struct{}
	older  *spill // nil until recent has reached the limit
}

func (w *writtenKeys) empty() bool { return len(w.recent) == 0 && w.older == nil }

func (w *writtenKeys) add(reports []protocol.Report) (err error) {
	for n := range reports {
		r := &reports[n]
		w.recent[reportKey{r.Subject, r.Type, r.ReportDate, r.DeclareDate}] = struct{}{}
	}
	if len(w.recent) < w.limit {
		return nil
	}
	if w.older == nil {
		if w.older, err = newSpill(""); err != nil {
			return err
		}
	}
	rows := map[string][]byte{}
	for key := range w.recent {
		rows[key.subject] = appendRow(rows[key.subject], key.report())
	}
	for subject, encoded := range rows {
		w.older.write(subject, encoded)
	}
	clear(w.recent)
	return spillError(w.older.out.Flush())
}

func (r reportKey) report() *protocol.Report {
	return &protocol.Report{Subject: r.subject, Type: r.reportType, ReportDate: r.reportDate, DeclareDate: r.declareDate}
}

// each calls fn at least once for each identity, in runs of one subject.
func (w *writtenKeys) each(fn func(*protocol.Report) error) error {
	if w.older != nil {
		if err := w.older.each(func(r *protocol.Report, _ bool) error { return fn(r) }); err != nil {
			return err
		}
	}
	bySubject := func(a, b reportKey) int { return cmp.Compare(a.subject, b.subject) }
	for _, key := range slices.SortedFunc(maps.Keys(w.recent), bySubject) {
		if err := fn(key.report()); err != nil {
			return err
		}
	}
	return nil
}

// reset forgets all identities, and deletes the temporary file.
func (w *writtenKeys) reset() error {
	clear(w.recent)
	older := w.older
	if older == nil {
		return nil
	}
	w.older = nil
	return older.close()
}
