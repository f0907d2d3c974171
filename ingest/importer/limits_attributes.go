package importer

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// attributeChange is what one row does to the limits of a subject's attributes.
type attributeChange struct {
	day  int64 // of its version, or undated
	tags []tagCount
}

// tagCount is the number of tags of a kind, which replace the earlier ones of that kind.
type tagCount struct {
	kind string
	n    int
}

// changeOf returns the change that sets tags from a day on.
func changeOf(effective protocol.Instant, tags []protocol.Tag) attributeChange {
	c := attributeChange{day: dayOf(effective)}
	for _, tag := range tags {
		i := len(c.tags) - 1
		for i >= 0 && c.tags[i].kind != tag.Kind {
			i--
		}
		if i < 0 {
			i, c.tags = len(c.tags), append(c.tags, tagCount{kind: tag.Kind})
		}
		if tag.Text != "" || effective.Given { // a version stores the removal of a kind as a tag
			c.tags[i].n++
		}
	}
	return c
}

// note records an update if it counts towards a limit. It keeps its topics and tag kinds.
func (l *load) note(u *protocol.SubjectUpdate) {
	if u.Set&protocol.FieldTopics != 0 {
		l.topics = append(l.topics, protocol.SubjectUpdate{Subject: protocol.Subject{Topics: u.Topics},
			Set: protocol.FieldTopics, Effective: u.Effective, TopicMode: u.TopicMode})
	}
	if u.Set&protocol.FieldTags != 0 || u.Effective.Given && u.Set&protocol.DatedFields != 0 {
		l.changes = append(l.changes, changeOf(u.Effective, u.Tags))
	}
}

// checkAttributes checks the numbers of topics, tags and dated versions of each subject.
func (l *Limits) checkAttributes(ctx context.Context) error {
	for _, s := range l.touched {
		s.changes, s.topics = withoutRepeat(s.changes, s.checkedChanges), withoutRepeat(s.topics, s.checkedTopics)
	}
	keys := keysOf(l.touched, func(s *load) bool { return len(s.changes) > s.checkedChanges || len(s.topics) > s.checkedTopics })
	stored, histories := map[*load][]attributeChange{}, map[*load]*topics.History{}
	err := l.eachSubject(ctx, keys, func(s *load, versions []protocol.SubjectVersion) {
		if len(s.topics) > 0 {
			histories[s] = topics.HistoryOf(versions[0].Topics, versions[1:])
		}
		for i := range versions {
			stored[s] = append(stored[s], changeOf(versions[i].Effective, versions[i].Tags))
		}
	})
	for _, key := range keys {
		if err != nil {
			break
		}
		s := l.loads[l.ids.text(key)]
		err = cmp.Or(l.checkChanges(s, stored[s]), s.checkTopics(histories[s]))
	}
	return err
}

// withoutRepeat drops the updates from position first on if they repeat those directly before them,
// as the attributes in a vendor's file of each day do. The repetition changes nothing.
func withoutRepeat[T any](updates []T, first int) []T {
	if n := len(updates) - first; n <= first && reflect.DeepEqual(updates[first-n:first], updates[first:]) {
		return slices.Delete(updates, first, len(updates))
	}
	return updates
}

// checkTopics applies the topics of a subject to its stored ones, which are nil for a new subject.
func (l *load) checkTopics(h *topics.History) error {
	if h == nil {
		h = topics.HistoryOf(nil, nil)
	}
	for i := range l.topics {
		h.Apply(&l.topics[i])
		if n := h.MaxTopics(); n > protocol.MaxTopics {
			return fmt.Errorf("%w: subject %q would have %d topics, at most %d are allowed", ErrLimit, l.key, n, protocol.MaxTopics)
		}
	}
	return nil
}

// checkChanges applies the changes of a subject to its stored ones, in order.
func (l *Limits) checkChanges(s *load, stored []attributeChange) (err error) {
	type dayKind struct {
		day  int64
		kind string
	}
	ofKind, ofDay := map[dayKind]int{}, map[int64]int{undated: 0}
	apply := func(changes []attributeChange) (dated, most int) {
		for _, c := range changes {
			total := ofDay[c.day]
			for _, t := range c.tags {
				total += t.n - ofKind[dayKind{c.day, t.kind}]
				ofKind[dayKind{c.day, t.kind}] = t.n
			}
			if ofDay[c.day], most = total, max(most, total); c.day != undated {
				dated++
			}
		}
		return dated, most
	}
	before, _ := apply(stored)
	written, tags := apply(s.changes)
	if tags > protocol.MaxTags {
		return fmt.Errorf("%w: subject %q would have %d tags, at most %d are allowed", ErrLimit, s.key, tags, protocol.MaxTags)
	}
	if before+written > protocol.MaxVersions {
		l.Pace.versions[s.key], err = headroom(s.key, "dated versions", before, len(ofDay)-1, protocol.MaxVersions)
	}
	return err
}

// subjectsPage is the number of subjects that one query lists.
const subjectsPage = 1_000

// nearSubjects is about how many subjects differ from a key only in its last character.
const nearSubjects = 32

// eachSubject calls fn for those of the sorted keys that are stored, with their initial lists and
// their dated versions. It skips the pages that have none of the keys.
func (l *Limits) eachSubject(ctx context.Context, keys []string, fn func(*load, []protocol.SubjectVersion)) error {
	// The file of one stock must not cost a whole page. Pages grow while they do not reach all
	// keys.
	q := protocol.ListSubjects{History: true, Limit: min(len(keys)+nearSubjects, subjectsPage)}
	for ; len(keys) > 0; q.Limit = min(4*q.Limit, subjectsPage) {
		_, size := utf8.DecodeLastRuneInString(keys[0])
		q.After = max(q.After, keys[0][:len(keys[0])-size])
		page, err := Lister(l.Subjects).page(ctx, &q)
		if err != nil {
			return fmt.Errorf("list the stored subjects: %w", err)
		}
		for s, versions := range withHistory(page) {
			q.After = s.Key
			if len(versions) == 0 {
				versions = []protocol.SubjectVersion{{Topics: s.Topics, Tags: s.Tags}}
			}
			for ; len(keys) > 0 && keys[0] <= s.Key; keys = keys[1:] {
				if keys[0] == s.Key {
					fn(l.loads[l.ids.text(s.Key)], versions)
				}
			}
		}
		if len(page.Subjects) < q.Limit {
			break
		}
	}
	return nil
}
