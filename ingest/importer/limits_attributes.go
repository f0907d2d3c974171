package importer

import (
	"context"
	"fmt"
	"math"
	"unicode/utf8"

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

// undated is the day of a subject's initial attributes.
const undated = math.MinInt64

// changeOf returns the change that sets tags from a day on.
func changeOf(effective protocol.Instant, tags []protocol.Tag) attributeChange {
	c := attributeChange{day: undated}
	if effective.Given {
		c.day = protocol.DayStart(effective.Seconds)
	}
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

// note records an update if it counts towards a limit. It keeps the kinds of its tags.
func (l *load) note(u *protocol.SubjectUpdate) {
	if u.Set&protocol.FieldTags != 0 || u.Effective.Given && u.Set&protocol.DatedFields != 0 {
		l.changes = append(l.changes, changeOf(u.Effective, u.Tags))
	}
}

// checkAttributes checks the numbers of tags and dated versions of each subject.
func (l *Limits) checkAttributes(ctx context.Context) error {
	keys := l.keys(func(s *load) bool { return len(s.changes) > 0 })
	stored := map[*load][]attributeChange{}
	err := l.eachSubject(ctx, keys, func(s *load, versions []protocol.SubjectVersion) {
		for i := range versions {
			stored[s] = append(stored[s], changeOf(versions[i].Effective, versions[i].Tags))
		}
	})
	for _, key := range keys {
		if err != nil {
			break
		}
		s := l.loads[l.ids.text(key)]
		err = l.checkChanges(s, stored[s])
	}
	return err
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

// eachSubject calls fn for those of the sorted keys that are stored, with their initial tags and
// their dated versions. It skips the pages that have none of the keys.
func (l *Limits) eachSubject(ctx context.Context, keys []string, fn func(*load, []protocol.SubjectVersion)) error {
	q := protocol.ListSubjects{History: true, Limit: subjectsPage}
	for len(keys) > 0 {
		_, size := utf8.DecodeLastRuneInString(keys[0])
		q.After = max(q.After, keys[0][:len(keys[0])-size])
		page, err := Lister(l.Subjects).page(ctx, &q)
		if err != nil {
			return fmt.Errorf("list the stored subjects: %w", err)
		}
		for s, versions := range withHistory(page) {
			q.After = s.Key
			if len(versions) == 0 {
				versions = []protocol.SubjectVersion{{Tags: s.Tags}}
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
