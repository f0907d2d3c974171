package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/versions"
)

// changes gathers what a draft changes: everything, or what is listed.
type changes struct {
	list       []versions.Dependency
	everything bool
}

func (c *changes) add(d versions.Dependency) { c.list = append(c.list, d) }

// publish moves the versions; it comes before the root of that index is published.
func (c *changes) publish(to *versions.Table, index uint64) {
	if c.everything {
		to.SetAll(index)
	}
	to.Set(index, c.list)
}

// changes returns what the draft changes.
func (d *draft) changes() changes {
	t := changes{everything: d.everything}
	if d.next.Catalog() != d.base.Catalog() {
		t.add(versions.Catalog)
	}
	for n := range d.build.ChangedSubjects() {
		t.subject(d.next, n)
		t.subject(d.base, n) // it may be removed
		// A cached response may list a key that is unknown, and has become a former key.
		for _, key := range slices.Concat(d.base.FormerKeysOf(n), d.next.FormerKeysOf(n)) {
			t.add(versions.Subject(key))
		}
	}
	for slot := range min(d.base.Slots(), d.next.Slots()) {
		if !d.base.Table(slot).SameReports(d.next.Table(slot)) {
			t.add(versions.Reports(d.next.Catalog().Table(slot).Name))
		}
	}
	for _, edit := range d.tables {
		t.list = slices.Grow(t.list, len(edit.numbers))
		for _, n := range edit.numbers {
			t.subject(d.next, n) // one that was removed is touched
		}
	}
	return t
}

// subject adds a subject, if there is one of that number, and the topics that it has at any time.
func (c *changes) subject(rt *model.Root, number uint32) {
	s := rt.LookupSubject(number)
	if s == nil {
		return
	}
	c.add(versions.Subject(s.Key))
	for _, topic := range s.Topics {
		c.add(versions.Topic(topic))
	}
	if t := rt.TimelineOf(number); t != nil {
		for _, state := range t.States() {
			for _, topic := range state.Topics {
				c.add(versions.Topic(topic))
			}
		}
	}
}
