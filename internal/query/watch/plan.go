package watch

import (
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// plan is shared by the feeds whose queries differ only in their list or their parameters. Either
// all of them have a list, or none.
type plan struct {
	key feedKey

	mu      sync.Mutex
	feeds   []*Feed
	layout  *layout
	ids     map[string]int32 // the subjects of all lists
	members []member         // by id
	unused  []int32
	// latest has the rows of the last page, if there are no lists. Feeds that differ in a
	// parameter often begin with the same rows.
	latest []*Row
}

// member is a subject that some lists of a plan have.
type member struct {
	key   string
	feeds []*Feed // that list it; up to half of them may have ended
	lists int
	row   *Row // the latest one, for other feeds to share
}

// listOf returns the subjects that a query lists.
func listOf(query protocol.Message) []string {
	switch q := query.(type) {
	case *protocol.Screen:
		return *screenList(q)
	case *protocol.Snapshot:
		return q.Subjects
	}
	return nil
}

// screenList returns the field that has the list of a screen.
func screenList(q *protocol.Screen) *[]string {
	if len(q.Only) > 0 {
		return &q.Only
	}
	return &q.Subjects
}

// planKey returns the key of a query without its parameters and the contents of its list.
func planKey(query protocol.Message) feedKey {
	placeholder := make([]string, min(len(listOf(query)), 1))
	switch q := query.(type) {
	case *protocol.Screen:
		common := *q
		*screenList(&common), common.Params, query = placeholder, "", &common
	case *protocol.Snapshot:
		common := *q
		common.Subjects, query = placeholder, &common
	}
	return keyOf(query)
}

// add adds a feed, and gives it the ids of its distinct subjects.
func (p *plan) add(f *Feed) {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := listOf(f.query)
	f.plan, f.place, f.subjects = p, len(p.feeds), make([]int32, 0, len(list))
	p.feeds = append(p.feeds, f)
	for _, key := range list {
		id, known := p.ids[key]
		if !known {
			id = p.addMember(strings.Clone(key))
			f.hub.count(memberBytes)
		}
		if m := &p.members[id]; !known || m.feeds[len(m.feeds)-1] != f {
			m.feeds, m.lists, f.subjects = append(m.feeds, f), m.lists+1, append(f.subjects, id)
		}
	}
}

func (p *plan) addMember(key string) int32 {
	id := int32(len(p.members))
	if last := len(p.unused) - 1; last >= 0 {
		id, p.unused = p.unused[last], p.unused[:last]
	} else {
		p.members = append(p.members, member{})
	}
	p.members[id].key, p.ids[key] = key, id
	return id
}

// remove removes a feed that has ended, and reports whether it was the last.
func (p *plan) remove(f *Feed) (last bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	end := len(p.feeds) - 1
	p.feeds[end].place, p.feeds[f.place] = f.place, p.feeds[end]
	p.feeds[end], p.feeds = nil, p.feeds[:end]
	p.latest = nil // it may be the page of this feed, whose memory no longer counts
	for _, id := range f.subjects {
		m := &p.members[id]
		if m.lists--; m.lists == 0 {
			delete(p.ids, m.key)
			*m, p.unused = member{}, append(p.unused, id)
			f.hub.count(-memberBytes)
		} else if len(m.feeds) >= 2*m.lists { // a search for each feed would take quadratic time
			m.feeds = slices.DeleteFunc(m.feeds, func(f *Feed) bool { return f.ended.Load() })
		}
	}
	return len(p.feeds) == 0
}

// pageOf returns a result as a page. It shares equal rows with the other lists of the plan, or else
// with the feed's previous page or the plan's latest one. If ids is not nil, it receives the id of
// each row, or -1.
func (p *plan) pageOf(r *protocol.ScreenResult, previous []*Row, ids []int32) *page {
	return p.complete(make([]*Row, len(r.Rows)), r, previous, ids)
}

// pageReusing is pageOf for a result that lacks some previous rows, as impact.Memo.Reused says.
func (p *plan) pageReusing(r *protocol.ScreenResult, previous []*Row, reused []int32) *page {
	rows := make([]*Row, len(reused))
	for i, from := range reused {
		if from >= 0 {
			rows[i] = previous[from]
		}
	}
	return p.complete(rows, r, previous, nil)
}

// complete puts the rows of a result into the empty places of a page.
func (p *plan) complete(rows []*Row, r *protocol.ScreenResult, previous []*Row, ids []int32) *page {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.layout.fits(r.Columns) {
		p.layout = newLayout(r.Columns)
	}
	var group [prefetchedRows]int32
	next := 0
	for i := range rows {
		if rows[i] != nil {
			continue
		}
		if next%len(group) == 0 {
			p.findMembers(r.Rows[next:], &group)
		}
		id := group[next%len(group)]
		if id >= 0 {
			rows[i] = p.layout.rowOf(r, next, p.members[id].row)
			p.members[id].row = rows[i]
		} else {
			rows[i] = p.layout.rowOf(r, next, rowAt(previous, i), rowAt(p.latest, i))
		}
		if ids != nil {
			ids[i] = id
		}
		next++
	}
	if len(p.ids) == 0 {
		p.latest = rows
	}
	return &page{Counts: Counts{r.Total, r.Kept, r.Universe, r.LeftOut}, layout: p.layout, rows: rows, renamed: r.Renamed}
}

func rowAt(rows []*Row, i int) *Row {
	if i < len(rows) {
		return rows[i]
	}
	return nil
}

// touched calls wake, perhaps repeatedly, for the feeds whose pages some changes may have changed.
// A nil scope covers everything.
func (p *plan) touched(c *impact.Changes, scope *impact.Scope, wake func(*Feed)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Attributes decide who belongs to a topic.
	all := c.Everything || scope == nil || !scope.Valid() || p.wakeLists(&c.Attributes, scope.Shared || scope.Others != nil, nil, wake)
	for i := 0; !all && i < len(scope.Tables); i++ {
		changed := c.Reports[scope.Tables[i]]
		shared := scope.Shared || scope.Others != nil && !changed.Empty() && scope.Others(changed)
		all = p.wakeLists(changed, shared, scope.Covers, wake)
	}
	if all {
		for _, f := range p.feeds {
			wake(f)
		}
	}
}

// wakeLists wakes the feeds that list a changed subject, or reports that all feeds are to be woken.
func (p *plan) wakeLists(changed *impact.Subjects, shared bool, covers func(string) bool, wake func(*Feed)) (all bool) {
	switch {
	case changed.Empty():
		return false
	case changed.All || shared:
		return true
	case len(p.ids) == 0:
		for key := range changed.Keys {
			if covers == nil || covers(key) {
				return true
			}
		}
		return false
	}
	hit := p.among(changed.Keys)
	if len(hit) == len(p.ids) {
		return true
	}
	for _, id := range hit {
		for _, f := range p.members[id].feeds {
			wake(f)
		}
	}
	return false
}

// among returns the ids of the members in a set, in time proportional to the smaller of the two.
func (p *plan) among(keys map[string]struct{}) (ids []int32) {
	if len(keys) < len(p.ids) {
		for key := range keys {
			if id, ok := p.ids[key]; ok {
				ids = append(ids, id)
			}
		}
		return ids
	}
	for key, id := range p.ids {
		if _, ok := keys[key]; ok {
			ids = append(ids, id)
		}
	}
	return ids
}
