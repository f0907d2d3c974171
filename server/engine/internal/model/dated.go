package model

import (
	"maps"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// datedSubjects is what a root has of the past and the future of its subjects' attributes. The
// subjects of the root itself are those of today. It is immutable but for pastTopics; nil = no
// subject has dated versions.
type datedSubjects struct {
	chunks []*timelineChunk // by subject number; nil where none of the chunk's subjects has any
	days   []int64          // on which versions begin, ascending; some may be gone
	past   *pastTopics
}

type timelineChunk [ChunkRows]*Timeline

// of returns the timeline of a subject; nil = it has none.
func (d *datedSubjects) of(number uint32) *Timeline {
	if d == nil {
		return nil
	}
	i := int(number >> ChunkBits)
	if i >= len(d.chunks) || d.chunks[i] == nil {
		return nil
	}
	return d.chunks[i][number&ChunkMask]
}

// span returns how many days with versions lie up to a time: no attribute changes between two times
// for which that is the same.
func (d *datedSubjects) span(seconds int64) int {
	n, found := slices.BinarySearch(d.days, seconds)
	if found {
		n++
	}
	return n
}

// next returns when the next version begins after a time.
func (d *datedSubjects) next(seconds int64) int64 {
	if d != nil {
		if n := d.span(seconds); n < len(d.days) {
			return d.days[n]
		}
	}
	return series.Latest
}

// each calls fn for every timeline.
func (d *datedSubjects) each(fn func(number uint32, t *Timeline)) {
	if d == nil {
		return
	}
	for i, c := range d.chunks {
		if c == nil {
			continue
		}
		for row, t := range c {
			if t != nil {
				fn(uint32(i)<<ChunkBits|uint32(row), t)
			}
		}
	}
}

// put returns d with the timeline of a subject, nil = none. own are the chunks that are copies of
// this draft.
func (d *datedSubjects) put(number uint32, t *Timeline, own map[int]bool) *datedSubjects {
	if t == nil && d.of(number) == nil {
		return d
	}
	if len(own) == 0 { // the first change of the draft
		next := datedSubjects{}
		if d != nil {
			next = datedSubjects{chunks: slices.Clone(d.chunks), days: slices.Clone(d.days)}
		}
		d = &next
	}
	i := int(number >> ChunkBits)
	for len(d.chunks) <= i {
		d.chunks = append(d.chunks, nil)
	}
	if !own[i] {
		own[i] = true
		copied := timelineChunk{}
		if d.chunks[i] != nil {
			copied = *d.chunks[i]
		}
		d.chunks[i] = &copied
	}
	d.chunks[i][number&ChunkMask] = t
	if t != nil {
		for j := range t.versions {
			if at, found := slices.BinarySearch(d.days, t.versions[j].Effective.Seconds); !found {
				d.days = slices.Insert(d.days, at, t.versions[j].Effective.Seconds)
			}
		}
	}
	return d
}

// pastTopics remembers the members of topics on days that were asked for, and which topics there
// are at any time. It belongs to the subjects of one root.
type pastTopics struct {
	mu    sync.Mutex
	kept  map[pastTopic]Members
	size  int
	names map[string]bool // of topics at any time; nil = not looked for yet
	kinds []string        // of tags at any time
}

// pastTopic is a topic between two days on which versions begin.
type pastTopic struct {
	topic string
	span  int
}

// maxPastMembers bounds the members that pastTopics remembers: 4 MB.
const maxPastMembers = 1 << 20

// ever reports whether a topic that nobody has today exists at another time.
func (r *Root) ever(topic string) bool {
	if r.dated == nil {
		return false
	}
	names, _ := r.dated.everything()
	return names[topic]
}

// PastKinds returns the kinds of tags that subjects with dated versions have at any time.
func (r *Root) PastKinds() []string {
	if r.dated == nil {
		return nil
	}
	_, kinds := r.dated.everything()
	return kinds
}

// everything returns the topics and the kinds of tags of all timelines.
func (d *datedSubjects) everything() (names map[string]bool, kinds []string) {
	p := d.past
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.names == nil {
		p.names = map[string]bool{}
		seen := map[string]bool{}
		d.each(func(_ uint32, t *Timeline) {
			for _, s := range t.states {
				for _, name := range s.Topics {
					p.names[name] = true
				}
				for _, tag := range s.Tags {
					seen[tag.Kind] = true
				}
			}
		})
		p.kinds = slices.Sorted(maps.Keys(seen))
	}
	return p.names, p.kinds
}

// TopicAt returns the visible members of a topic at a time.
func (r *Root) TopicAt(topic string, seconds int64) Members {
	key, p := pastTopic{topic, r.dated.span(seconds)}, r.dated.past
	p.mu.Lock()
	m, ok := p.kept[key]
	p.mu.Unlock()
	if ok {
		r.Switches().NoteUse(caches.PastMembers)
		return m
	}
	var joined, left []uint32
	r.dated.each(func(n uint32, t *Timeline) {
		if r.Hidden(n) {
			return
		}
		was, is := slices.Contains(t.At(seconds).Topics, topic), slices.Contains(r.Subject(n).Topics, topic)
		if was && !is {
			joined = append(joined, n)
		} else if is && !was {
			left = append(left, n)
		}
	})
	m = r.topics[topic]
	if len(left) > 0 {
		m = m.without(left)
	}
	if len(joined) > 0 {
		m = m.with(joined, r.Key)
	}
	if !r.Switches().On(caches.PastMembers) {
		return m
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.size += len(m) + 1; p.kept == nil || p.size > maxPastMembers {
		p.kept, p.size = map[pastTopic]Members{}, len(m)+1
	}
	p.kept[pastTopic{string([]byte(topic)), key.span}] = m
	return m
}

// SubjectAt returns a subject as it was at a time.
func (r *Root) SubjectAt(number uint32, seconds int64) *protocol.Subject {
	if t := r.dated.of(number); t != nil {
		return t.At(seconds)
	}
	return r.Subject(number)
}

// IsToday reports whether all attributes at a time are those of today.
func (r *Root) IsToday(seconds int64) bool {
	return r.dated == nil || r.dated.span(seconds) == r.dated.span(r.today)
}
