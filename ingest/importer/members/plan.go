package members

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Count is a number of subjects or memberships, with the first of them.
type Count struct {
	N     int
	First string
}

func (c *Count) add(subject string, g group) {
	c.N++
	switch {
	case c.N > 1:
	case g == group{}:
		c.First = subject
	default:
		c.First = subject + " in " + nameOf(g)
	}
}

// Summary says how a list differs from what was stored. A membership is a pair of a subject and a
// topic or tag, with all its days.
type Summary struct {
	Subjects, Groups   int   // of the list; groups are topics and tags
	New, Changed, Same int   // memberships of the list
	Created            Count // subjects
	Shortened          Count // memberships of the list that lose days
	Longer             Count // memberships of the list that keep stored days besides its own
	Former             Count // memberships that have ended, and that the list has without a day
	Leaving            Count // dated memberships that a mirror would end without knowing the day
	Unlisted           Count // memberships without an end that the list lacks, and that are kept
	Removed            Count // memberships that the list lacks, and that a mirror ends or removes
	Beside             Count // tags that the list lacks, and that come to share days with a tag of their kind
	Lookalikes         Count // new topics and tags that also exist in another spelling
	Mirrored           int   // stored memberships on the days of a mirror
}

// NeedsYes reports whether a mirror ends or removes more than half of the memberships.
func (s *Summary) NeedsYes() bool { return 2*s.Removed.N > s.Mirrored }

// plan is the writes that apply a list to the subjects as they were read.
type plan struct {
	list   *List
	o      *Options
	kinds  []string // of the list's groups
	sum    Summary
	writes []write
}

// newPlan reads all subjects, because any of them may be a member that the list lacks.
func newPlan(ctx context.Context, l *List, o *Options) (*plan, error) {
	p := &plan{list: l, o: o, sum: Summary{Subjects: len(l.subjects), Groups: len(l.groups)}}
	for g := range l.groups {
		p.kinds = append(p.kinds, g.Kind)
	}
	slices.Sort(p.kinds)
	p.kinds = slices.Compact(p.kinds)
	unknown, groups := maps.Clone(l.subjects), storedGroups{}
	var rejected error
	err := o.Subjects.Each(ctx, protocol.ListSubjects{History: true}, func(s *protocol.Subject, versions []protocol.SubjectVersion) {
		delete(unknown, s.Key)
		if rejected == nil {
			stored := historyOf(s, versions)
			groups.add(stored)
			rejected = p.addSubject(s.Key, stored)
		}
	})
	if err = cmp.Or(err, rejected); err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(unknown)) {
		p.sum.Created.add(key, group{})
		if err := p.addSubject(key, historyOf(&protocol.Subject{}, nil)); err != nil {
			return nil, err
		}
	}
	p.sum.Lookalikes = groups.lookalikes(l)
	return p, nil
}

func (p *plan) addSubject(key string, stored history) error {
	var wanted history
	for _, kind := range p.kinds {
		if all := stored.memberships(kind); p.apply(key, kind, all) {
			if wanted == nil {
				wanted = maps.Clone(stored)
			}
			wanted.setMemberships(kind, all)
			if kind != topicKind {
				p.countBeside(key, kind, stored.memberships(kind), all)
			}
		}
	}
	if wanted == nil {
		return nil
	}
	maxBytes := cmp.Or(p.o.MaxRequest, math.MaxInt)
	writes, err := writesOf(key, stored, wanted, maxBytes)
	if n := len(p.writes); n > 0 && len(writes) == 1 {
		last, w := &p.writes[n-1], writes[0]
		if !last.continues && last.bytes+w.bytes <= min(maxBytes, importer.DefaultBatchBytes) && len(last.updates) < importer.DefaultBatchRows {
			last.updates = append(last.updates, w.updates...)
			last.expected += w.expected
			last.bytes += w.bytes
			last.subjects++
			return nil
		}
	}
	p.writes = append(p.writes, writes...)
	return err
}

// apply changes a subject's memberships of one kind, and reports whether any differs.
func (p *plan) apply(key, kind string, all map[string]stays) (changed bool) {
	rows := p.list.subjects[key]
	for g := range rows {
		if g.Kind == kind && all[g.Text] == nil {
			all[g.Text] = stays{}
		}
	}
	for _, text := range slices.Sorted(maps.Keys(all)) {
		g := group{Kind: kind, Text: text}
		first, named := p.list.groups[g]
		if !named {
			continue
		}
		if p.o.Replace {
			first = beginning
		}
		stored := all[text]
		all[text] = p.wanted(key, g, first, stored)
		if p.o.Mirror && !stored.before(first).covers(stored) {
			p.sum.Mirrored++
		}
		p.sum.count(key, g, rows[g], stored, all[text])
		changed = changed || !slices.Equal(stored, all[text])
	}
	return changed
}

// wanted returns the days of a membership after the import. A mirror applies from the day first on.
func (p *plan) wanted(key string, g group, first int64, stored stays) stays {
	rows := p.list.subjects[key][g]
	replaces := p.o.Mirror || p.o.Replace && rows != nil
	if replaces && p.list.incomplete[key] && len(stored) > 0 {
		return stored // a rejected row may have the days that the other rows lack
	}
	// Rows without days say who is a member now, which is no reason to erase stored dates.
	keepsDates := !p.o.Replace && stored.dated()
	switch {
	case keepsDates && slices.Contains(rows, always):
		if !stored.open() {
			p.sum.Former.add(key, g)
		}
		return stored
	case keepsDates && p.o.Mirror && !p.list.dated[g]:
		if stored.open() {
			p.sum.Leaving.add(key, g)
		}
		return stored
	case replaces:
		return union(append(stored.before(first), rows...))
	}
	return stored.amended(rows)
}

// countBeside counts the tags of a subject that stay although the list adds another of their kind.
// For a currency or a sector, the user probably meant to replace them.
func (p *plan) countBeside(key, kind string, stored, wanted map[string]stays) {
	rows := p.list.subjects[key]
	for _, text := range slices.Sorted(maps.Keys(stored)) {
		kept := group{Kind: kind, Text: text}
		if rows[kept] != nil {
			continue
		}
		for added := range rows {
			if added.Kind == kind && wanted[added.Text].overlaps(wanted[text]) && !stored[added.Text].overlaps(stored[text]) {
				p.sum.Beside.add(key, kept)
				break
			}
		}
	}
}

// count counts one membership, of which the list has these rows.
func (s *Summary) count(key string, g group, rows []stay, stored, wanted stays) {
	same := slices.Equal(stored, wanted)
	if rows == nil {
		if !same {
			s.Removed.add(key, g)
		} else if stored.open() {
			s.Unlisted.add(key, g)
		}
		return
	}
	switch {
	case same:
		s.Same++
	case len(stored) == 0:
		s.New++
	default:
		s.Changed++
	}
	if !wanted.covers(stored) {
		s.Shortened.add(key, g)
	}
	if !union(slices.Clone(rows)).covers(wanted) {
		s.Longer.add(key, g)
	}
}
