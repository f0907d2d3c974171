package write

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A row without a declare date sorts before all declared versions of its report. As a correction it
// would never be current, and would be visible before the publication. Only the owner of a subject
// has its versions, so such a row is rejected before the log, and not when it is applied.

// DeclaredTables knows which tables may have reports with a declare date, so that writes to the
// others, such as ticks, need no check and no other shard. It is safe for concurrent use.
type DeclaredTables struct {
	mu      sync.Mutex
	numbers map[uint32]bool
	// Every node sees every write, so it needs to ask a shard for its tables only once.
	asked map[int]bool
}

// Numbers returns the tables that may have declared reports on this node, and on the shards that
// it has asked.
func (d *DeclaredTables) Numbers() []uint32 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.numbers))
}

// Learn adds the Numbers of a shard.
func (d *DeclaredTables) Learn(shard int, numbers []uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.asked[shard] = true
	for _, number := range numbers {
		d.numbers[number] = true
	}
}

func (d *DeclaredTables) reset(numbers map[uint32]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.numbers, d.asked = numbers, map[int]bool{}
}

func (d *DeclaredTables) add(number uint32) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.numbers[number] = true
}

// forgetShards follows an undo, which may restore declared reports that only their shard sees.
func (d *DeclaredTables) forgetShards() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.asked)
}

func (d *DeclaredTables) has(number uint32) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.numbers[number]
}

func (d *DeclaredTables) knows(shard int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.asked[shard]
}

func isDeclared(r protocol.Report) bool { return r.DeclareDate.Given }

// Doubts are the rows of a Put that may be corrections without a declare date.
type Doubts struct {
	// Put has those rows, without their values. It is nil if there is nothing to check or to ask.
	Put *protocol.Put
	// Shards must check them. It is nil unless the table is split.
	Shards []int
}

// DoubtsOf returns the doubts about a checked and localized write. It reads no series.
func (d *DeclaredTables) DoubtsOf(rt *model.Root, w *protocol.Write) (doubts Doubts) {
	if !w.Strict() || w.Put == nil {
		return doubts
	}
	slot, ok := rt.Catalog().Find(w.Put.Table)
	if !ok {
		return doubts
	}
	declared, split := d.has(rt.Catalog().Table(slot).Number), rt.Partial(slot)
	var unknown []int // Any write asks these shards, so that a later one does not need them running.
	for shard := 0; split && shard < rt.Share().Shards; shard++ {
		if !d.knows(shard) {
			unknown = append(unknown, shard)
		}
	}
	if !declared && unknown == nil {
		return doubts
	}
	var rows []protocol.Report
	for i := range w.Put.Reports {
		r := &w.Put.Reports[i]
		n, stored := rt.Find(r.Subject)
		if !stored {
			continue
		}
		asks := split && slices.Contains(unknown, rt.ShardOf(n))
		doubtful := !r.DeclareDate.Given && (declared || asks) &&
			(split && !rt.Owns(n) || r.ReportDate <= newestOf(rt.Table(slot), nil, n))
		if doubtful {
			rows = append(rows, protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type})
		}
		if split && (doubtful || asks) && !slices.Contains(doubts.Shards, rt.ShardOf(n)) {
			doubts.Shards = append(doubts.Shards, rt.ShardOf(n))
		}
	}
	if len(rows)+len(doubts.Shards) > 0 {
		doubts.Put = &protocol.Put{Table: w.Put.Table, Import: w.Put.Import, Reports: rows}
	}
	slices.Sort(doubts.Shards)
	return doubts
}

// CheckUndeclared rejects Doubts.Put if a row's report has only declared versions. Versions that
// the Put's own import has created do not count, so that an export with both kinds of versions can
// be imported in any order. It changes nothing.
func (w *Writer) CheckUndeclared(p *protocol.Put) error {
	return w.preview(func(d *draft) error {
		slot, err := d.next.Catalog().Slot(p.Table)
		if err != nil {
			return err
		}
		for rest := p.Reports; len(rest) > 0 && err == nil; rest = rest[ofSameSubject(rest):] {
			err = d.checkUndeclared(slot, p.Import, rest[:ofSameSubject(rest)])
		}
		return err
	})
}

// checkUndeclared is CheckUndeclared for the rows of one subject.
func (d *draft) checkUndeclared(slot int, id protocol.ImportID, rows []protocol.Report) error {
	n, stored := d.next.Find(rows[0].Subject)
	if !stored {
		return nil
	}
	defer d.reader.ReleaseAll()
	s, err := d.base.OpenSeries(d.reader, slot, n)
	if err != nil || !s.Exists() {
		return err
	}
	t := d.next.Catalog().Table(slot)
	for i := range rows {
		r := &rows[i]
		typ, known := d.next.FindType(cmp.Or(r.Type, t.DefaultReportType))
		if !known || d.w.editor().Find(s, series.IDOf(r, typ)) >= 0 {
			continue
		}
		first, end := s.Between(r.ReportDate, r.ReportDate)
		for at := int(first); at < int(end); at++ {
			version := s.Report(at)
			if version.Type() != typ {
				continue
			}
			own, err := d.hasCreated(place{id, t.Number, r.Subject}, version.ID())
			if err != nil {
				return err
			}
			if !own {
				return protocol.UndeclaredCorrection(r, version.Declare)
			}
		}
	}
	return nil
}

// hasCreated reports whether the import of a place, if there is one, has created a report.
func (d *draft) hasCreated(at place, id series.ID) (bool, error) {
	if FindImport(d.next, at.id) == nil {
		return false, nil
	}
	created, err := d.createdAt(at)
	if err != nil {
		return false, err
	}
	row := created.find(id)
	return row != nil && !row.other, nil
}
