package importer

import (
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Pace divides the writes of an import so that a node accepts each of them. The zero value divides
// nothing.
//
// A node counts all reports and dated versions of a write against the limits of their subject, also
// those that replace stored ones. A subject near a limit must therefore be written in small parts.
type Pace struct {
	// MaxRequest is the maximum size of an encoded write, in bytes; 0 = any.
	MaxRequest int

	reports, versions map[string]int // by subject: the maximum in one write
}

// put writes reports, and returns how many of them were acknowledged.
func (p *Pace) put(ctx context.Context, sink Sink, w *protocol.Put) (sent int, err error) {
	part := func(reports []protocol.Report) *protocol.Put {
		own := *w
		own.Reports = reports
		return &own
	}
	err = inParts(w.Reports, func(reports []protocol.Report) error {
		size, counts := 0, map[string]int{}
		for _, id := range w.IDs {
			size += textOverhead + len(id)
		}
		for i := range reports {
			r := &reports[i]
			size += reportBytes(r)
			if err := withinPace(p.reports, counts, r.Subject); err != nil {
				return err
			}
		}
		return p.checkSize(size, part(reports), "a report of subject", reports[0].Subject)
	}, func(reports []protocol.Report) error {
		err := sink.Put(ctx, part(reports))
		if err == nil {
			sent += len(reports)
		}
		return err
	})
	return sent, err
}

// putSubjects writes attributes.
func (p *Pace) putSubjects(ctx context.Context, sink Sink, w *protocol.PutSubjects) error {
	return inParts(w.Subjects, func(updates []protocol.SubjectUpdate) error {
		size, counts := 0, map[string]int{}
		for i := range updates {
			u := &updates[i]
			if size += updateBytes(u); !u.Effective.Given {
				continue
			}
			if err := withinPace(p.versions, counts, u.Key); err != nil {
				return err
			}
		}
		return p.checkSize(size, &protocol.PutSubjects{Subjects: updates}, "the attributes of subject", updates[0].Key)
	}, func(updates []protocol.SubjectUpdate) error {
		return sink.PutSubjects(ctx, &protocol.PutSubjects{Subjects: updates})
	})
}

// withinPace counts one more row of a subject in a write, and fails if that is too many.
func withinPace(maxima, counts map[string]int, subject string) error {
	maximum, ok := maxima[subject]
	if !ok {
		return nil
	}
	if counts[subject]++; counts[subject] > maximum {
		return fmt.Errorf("%w: more than %d rows of subject %q in one write", ErrLimit, maximum, subject)
	}
	return nil
}

// checkSize rejects a write that is too large. It encodes it only if the upper bound is.
func (p *Pace) checkSize(bound int, w protocol.Message, what, name string) error {
	if p.MaxRequest == 0 || bound <= p.MaxRequest {
		return nil
	}
	if size := len(w.AppendTo(nil)); size > p.MaxRequest {
		return fmt.Errorf("%w: writing %s %q takes %d bytes, and a request has room for %d; raise limits.max_request of the node",
			ErrLimit, what, name, size, p.MaxRequest)
	}
	return nil
}

// inParts sends rows in order, halving them until check accepts each part.
func inParts[T any](rows []T, check, send func([]T) error) error {
	if len(rows) == 0 {
		return nil
	}
	err := check(rows)
	if err == nil {
		return send(rows)
	}
	if len(rows) == 1 {
		return err
	}
	if err := inParts(rows[:len(rows)/2], check, send); err != nil {
		return err
	}
	return inParts(rows[len(rows)/2:], check, send)
}

// discard is the sink of a dry run.
type discard struct{}

func (discard) PutTables(context.Context, *protocol.PutTables) error     { return nil }
func (discard) PutSubjects(context.Context, *protocol.PutSubjects) error { return nil }
func (discard) Put(context.Context, *protocol.Put) error                 { return nil }
