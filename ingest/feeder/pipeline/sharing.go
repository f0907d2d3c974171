package pipeline

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/subjects"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
)

// A feed of subjects shares them with imports and with other feeds, so it is a members.Owner.

// footprint is what a feed writes to subjects: its form, and then a digest of each canonical
// column. It is "" for a feed of reports.
type footprint string

// The forms of a footprint.
const (
	ofInitialValues = 'i'
	ofVersions      = 'v'
	ofMemberships   = 'm'
)

// A cursor has room for maxFootprint columns. anyColumn stands for more.
const (
	maxFootprint = 24
	anyColumn    = "*"
)

func (f footprint) has(column string) bool {
	return f[1:] == anyColumn || hasRole(&record.Cursor{Roles: string(f[1:])}, column)
}

// collides reports whether a feed with these columns and another feed could undo each other.
func (f footprint) collides(columns []string, other footprint) bool {
	if (f[0] == ofVersions) != (other[0] == ofVersions) { // versions leave initial values alone, but are removed whole
		return f[0] == ofMemberships || other[0] == ofMemberships
	}
	return slices.ContainsFunc(columns, other.has)
}

// neighbors are the feeds of one process.
type neighbors struct {
	feeds []*sharing
	// editing is held from reading shared subjects until they are written. It is taken within
	// Keys.Use, never around it.
	editing sync.Mutex
}

// sharing is what a feed knows and shows about the attributes of subjects.
type sharing struct {
	*neighbors
	o      *Options
	record *record.Record
	mapper *Mapper
	probe  sync.Once
}

// Introduce lets the feeds of a process know of each other before the cluster has their records.
func Introduce(feeds []*Feed) {
	all := &neighbors{}
	for _, f := range feeds {
		f.sharing.neighbors, all.feeds = all, append(all.feeds, &f.sharing)
	}
}

// PolledNeighbor returns the warnings of the polled feed of this process that has a name, or nil.
func (f *Feed) PolledNeighbor(name string) *Warnings {
	for _, other := range f.sharing.feeds {
		if other.o.Name == name && other.o.Poll > 0 {
			return other.mapper.warn
		}
	}
	return nil
}

// probeTime limits how long a neighbor's locked table delays the first copy of a feed.
const probeTime = 2 * time.Second

// currentFootprint returns the footprint of a neighbor, which may not have read its source yet. If
// that source fails, the neighbor reports the error, and writes nothing until it has a plan.
func (s *sharing) currentFootprint(ctx context.Context) footprint {
	s.probe.Do(func() {
		if s.mapper.footprint.Load() != nil || s.o.DatedBy != "" || s.o.Words["date"] != "" {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, probeTime)
		defer cancel()
		if rows, err := s.o.Origin.Read(ctx, s.o.Relation(), source.Query{NoRows: true}); err == nil {
			_, _ = s.mapper.NewPlan(ctx, rows.Columns) // it stores the footprint
			_ = rows.Close()                           // nothing was written
		}
	})
	if known := s.mapper.footprint.Load(); known != nil {
		return *known
	}
	return ""
}

// otherWriters returns the cursors of the other feeds, with their current footprints.
func (s *sharing) otherWriters(ctx context.Context) (map[string]record.Cursor, error) {
	stored, err := s.record.Feeds(ctx)
	if err != nil {
		return nil, err
	}
	cursors, ofReports := map[string]record.Cursor{}, map[string]bool{}
	for i := range stored {
		var c record.Cursor
		if json.Unmarshal([]byte(stored[i].Cursor), &c) == nil {
			cursors[stored[i].Name], ofReports[stored[i].Name] = c, stored[i].Table != "" && c.Compared != 0
		}
	}
	for _, other := range s.feeds {
		if ofReports[other.o.Name] {
			continue
		}
		if now := other.currentFootprint(ctx); now != "" {
			c := cursors[other.o.Name]
			c.Footprint = string(now)
			cursors[other.o.Name] = c
		}
	}
	delete(cursors, s.o.Name)
	return cursors, nil
}

// asOwner returns the feed as an owner of attributes.
func (s *sharing) asOwner(ctx context.Context, p *Plan) (*members.Owner, error) {
	others, err := s.otherWriters(ctx)
	if err != nil {
		return nil, err
	}
	known, own := s.record.Known(), s.mapper.footprintOf(p)
	o := &members.Owner{Name: s.o.Name, Mapped: p.attributes(), Links: s.o.Members, WasAlone: known.Compared != 0 && !known.Claims,
		IDKind: subjects.IDKind(s.o.Name), Subjects: s.record.Subjects, MaxRequest: s.record.WriteBytes()}
	all, columns := []footprint{own}, members.Columns(new(p.Attributes()))
	for name, c := range others {
		if c.Footprint == "" {
			continue
		}
		o.Others, all = append(o.Others, name), append(all, footprint(c.Footprint))
		if own.collides(columns, footprint(c.Footprint)) {
			o.WasAlone = o.WasAlone && (c.Claims || c.Compared == 0) // or values without a claim may be the other feed's
		}
	}
	fills := func(form byte) func(string) bool {
		filled := map[string]bool{}
		for _, column := range columns {
			filled[column] = slices.ContainsFunc(all, func(one footprint) bool { return one[0] == form && one.has(column) })
		}
		return func(column string) bool { return filled[column] }
	}
	o.Linked, o.Versioned = fills(ofMemberships), fills(ofVersions)
	return o, nil
}
