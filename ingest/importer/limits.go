package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrLimit means that the stored data and the file together exceed a limit of the destination.
var ErrLimit = errors.New("limit exceeded")

// Limits checks in a dry run that the destination has room for an import, counting what is stored
// (Options.Limits). Dry runs into one table may share it; each then counts the earlier ones
// as imported.
type Limits struct {
	// Stored and Subjects query the destination.
	Stored   func(context.Context, *protocol.Period, *protocol.Result) error
	Subjects func(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error
	// PutTables rejects what the destination would after the earlier calls. It writes nothing.
	PutTables func(*protocol.PutTables) error
	// MemoryMax is the memory for subjects and their newest values, in bytes; 0 = unknown or
	// unlimited. MemoryUsed of it is in use.
	MemoryMax, MemoryUsed int
	// Pace has the MaxRequest of the destination. After a dry run it is the pace for the import.
	Pace Pace

	ids   identities
	loads map[uint64]*load // by the hash of the subject
	last  *load
	// touched lists the loads that the current dry run has changed. Only they need to be checked.
	touched []*load
	// earlier has the identities of the finished dry runs.
	earlier hashSet
	reports int
	values  int // of the reports; counted only if MemoryMax is set

	// all counts the memory of all subjects, and stored that of the subjects which the destination
	// has already. It has not been asked about those in unknown.
	all, stored subjectSum
	unknown     []*load
}

// subjectSum counts subjects for an estimate of their memory.
type subjectSum struct {
	bytes     int // without their values
	reporting int // subjects that have a report
}

// load is what files write to one subject.
type load struct {
	key      string
	hash     uint64
	rows     int // with a report
	distinct int // identities among them
	changes  []attributeChange
	topics   []protocol.SubjectUpdate
	// checkedChanges and checkedTopics count the items of those lists that earlier dry runs added.
	checkedChanges, checkedTopics int
	touched                       bool // It is in Limits.touched.
	stored                        bool // The destination is known to have the subject.
}

// bytes returns the memory of the subject on a node, without its values.
func (l *load) bytes() int { return subjectMemory + len(l.key) }

// identities returns the hash functions of an import: the same for all that share l, which may be
// nil.
func (l *Limits) identities(t *protocol.Table) identities {
	if l == nil {
		return newIdentities(t)
	}
	if l.loads == nil {
		l.ids, l.loads = newIdentities(t), map[uint64]*load{}
	}
	return l.ids
}

// load returns the load of a subject. It keeps key.
func (l *Limits) load(hash uint64, key string) *load {
	if l.last == nil || l.last.hash != hash {
		if l.last = l.loads[hash]; l.last == nil {
			l.last = &load{key: key, hash: hash}
			l.loads[hash] = l.last
			l.all.bytes += l.last.bytes()
			l.unknown = append(l.unknown, l.last)
		}
		if !l.last.touched {
			l.last.touched, l.touched = true, append(l.touched, l.last)
		}
	}
	return l.last
}

// count counts a report. known says that the file repeats its identity.
func (l *Limits) count(subject hashedText, identity uint64, known bool) {
	if l == nil {
		return
	}
	s := l.load(subject.hash, subject.text)
	if s.rows == 0 {
		l.all.reporting++
		if s.stored {
			l.stored.reporting++
		}
	}
	if s.rows++; !known && !l.earlier.has(identity) {
		s.distinct++
	}
}

// checkTables checks a write that creates a table or indicators.
func (l *Limits) checkTables(w *protocol.PutTables) error {
	if l == nil {
		return nil
	}
	if err := l.PutTables(w); err != nil {
		return err
	}
	return l.Pace.checkSize(l.Pace.MaxRequest+1, w, "the new indicators of table", w.Tables[0].Name)
}

// checkBatch checks the sizes of a batch's rows, and notes what later checks need.
func (l *Limits) checkBatch(ctx context.Context, b *batch) error {
	if l == nil {
		return nil
	}
	for i := range b.subjects.Subjects {
		u := &b.subjects.Subjects[i]
		l.load(l.ids.text(u.Key), u.Key).note(u)
	}
	if l.reports += len(b.put.Reports); l.MemoryMax > 0 {
		l.values += valuesIn(b.put.Reports)
	}
	sizes := Pace{MaxRequest: l.Pace.MaxRequest}
	_, err := b.send(ctx, discard{}, &sizes, func() ([]*protocol.Put, error) { return []*protocol.Put{&b.put}, nil })
	return err
}

// finish ends a dry run that had the identities seen, and checks all that depends on stored data.
// It takes over the memory of seen.
func (l *Limits) finish(ctx context.Context, table *protocol.Table, seen *hashSet) error {
	if l == nil {
		return nil
	}
	l.earlier.merge(seen)
	defer l.untouch()
	l.Pace.reports, l.Pace.versions = map[string]int{}, map[string]int{}
	if err := l.checkReports(ctx, table); err != nil {
		return err
	}
	if err := l.checkAttributes(ctx); err != nil {
		return err
	}
	return l.checkMemory(ctx, table)
}

// untouch prepares for the next dry run.
func (l *Limits) untouch() {
	for _, s := range l.touched {
		s.touched, s.checkedChanges, s.checkedTopics = false, len(s.changes), len(s.topics)
	}
	l.touched, l.last = l.touched[:0], nil
}

// keysOf returns the subjects whose load keep accepts, sorted.
func keysOf(loads []*load, keep func(*load) bool) (keys []string) {
	for _, s := range loads {
		if keep(s) {
			keys = append(keys, s.key)
		}
	}
	slices.Sort(keys)
	return keys
}

// checkReports checks the number of reports of each subject.
func (l *Limits) checkReports(ctx context.Context, table *protocol.Table) error {
	long, err := l.longSubjects(ctx, table)
	if err != nil {
		return fmt.Errorf("count the stored reports: %w", err)
	}
	stored, kept := map[uint64]int{}, map[uint64]int{} // kept: the files do not replace them
	var subject, typ hashedText
	for some := range slices.Chunk(long, compareSubjects) {
		q := protocol.Period{Subjects: some, Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)},
			View: protocol.View{Table: table.Name, IDs: []string{protocol.ReportDateField}, With: protocol.WithReports | protocol.WithSuperseded}}
		err := EachStored(ctx, l.Stored, q, func(r *protocol.Result) {
			for i, s := range r.Subjects {
				h, hash := &r.Heads[i], subject.of(&l.ids, s.Key)
				if stored[hash]++; !l.earlier.has(l.ids.hash(hash, typ.of(&l.ids, h.Type), h.ReportDate, h.DeclareDate)) {
					kept[hash]++
				}
			}
		})
		if err != nil {
			return fmt.Errorf("count the stored reports: %w", err)
		}
	}
	for _, key := range keysOf(l.touched, func(s *load) bool { return stored[s.hash]+s.rows > protocol.MaxSubjectRows }) {
		s := l.loads[l.ids.text(key)]
		what := fmt.Sprintf("reports in table %q", table.Name)
		if l.Pace.reports[key], err = headroom(key, what, stored[s.hash], kept[s.hash]+s.distinct, protocol.MaxSubjectRows); err != nil {
			return err
		}
	}
	return nil
}

// headroom returns how many rows one write may have of a subject whose stored and imported rows
// add up to more than the limit, and which has total of them afterwards.
func headroom(subject, what string, stored, total, limit int) (int, error) {
	switch {
	case total > limit:
		return 0, fmt.Errorf("%w: subject %q would have %d %s (%d are stored), at most %d are allowed", ErrLimit, subject, total, what,
			stored, limit)
	case total == limit:
		return 0, fmt.Errorf("%w: subject %q would have the maximum of %d %s, which leaves no room for the rows that replace others; "+
			"omit those rows, or delete what they replace", ErrLimit, subject, limit, what)
	}
	return limit - total, nil
}

// longSubjects returns the subjects of the file that may have too many stored reports to take all
// their rows.
func (l *Limits) longSubjects(ctx context.Context, table *protocol.Table) (keys []string, err error) {
	longest := 0
	for _, s := range l.touched {
		longest = max(longest, s.rows)
	}
	if table.Number == 0 || longest == 0 {
		return nil, nil
	}
	q := protocol.ListSubjects{Table: table.Name, MinReports: max(1, protocol.MaxSubjectRows-longest+1), Limit: subjectsPage}
	for {
		page, err := Lister(l.Subjects).page(ctx, &q)
		if err != nil {
			return nil, err
		}
		for _, s := range page.Subjects {
			if own := l.loads[l.ids.text(s.Key)]; own != nil && own.touched && own.rows > 0 {
				keys = append(keys, own.key)
			}
			q.After = s.Key
		}
		if len(page.Subjects) < q.Limit {
			return keys, nil
		}
	}
}

// Lower bounds of a node's memory for a subject without its key and for a newest value, in bytes.
const (
	subjectMemory = 296
	valueMemory   = 8
)

// checkMemory rejects an import whose subjects and newest values exceed the memory that must hold
// them: the node would take them, but not start again. The estimate errs on the low side.
func (l *Limits) checkMemory(ctx context.Context, table *protocol.Table) error {
	if l.MemoryMax == 0 {
		return nil
	}
	newest := valueMemory * (l.values / max(l.reports, 1))
	need := l.all.bytes + l.all.reporting*newest
	if l.MemoryUsed+need <= l.MemoryMax {
		return nil
	}
	err := l.eachSubject(ctx, keysOf(l.unknown, func(*load) bool { return true }), func(s *load, _ []protocol.SubjectVersion) {
		s.stored = true
		l.stored.bytes += s.bytes()
		l.stored.reporting += min(s.rows, 1)
	})
	l.unknown = nil
	if need -= l.stored.bytes; table.Number != 0 {
		need -= l.stored.reporting * newest
	}
	if err == nil && need > 0 && l.MemoryUsed+need > l.MemoryMax {
		err = fmt.Errorf("%w: the new subjects and their newest values need about %d bytes of memory, and the node has %d of %d left "+
			"for them; raise memory.limit", ErrLimit, need, max(l.MemoryMax-l.MemoryUsed, 0), l.MemoryMax)
	}
	return err
}
