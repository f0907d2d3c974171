package importer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// dayLists are the topics and tags that a subject is given on one day, or initially.
type dayLists struct {
	day       int64
	hasTopics bool
	topics    []string
	tags      []protocol.Tag
}

func (d *dayLists) setTopics(topics []string) { d.topics, d.hasTopics = topics, true }

// listHistory is ordered by day.
type listHistory []dayLists

func versionDay(effective protocol.Instant) int64 { return changeOf(effective, nil).day }

// on returns the lists of a day, which it adds if there are none.
func (l *listHistory) on(day int64) *dayLists {
	at, found := slices.BinarySearchFunc(*l, day, func(d dayLists, day int64) int { return cmp.Compare(d.day, day) })
	if !found {
		*l = slices.Insert(*l, at, dayLists{day: day})
	}
	return &(*l)[at]
}

// subjectLists are the lists of a subject before an import, and in its file.
type subjectLists struct {
	stored, file listHistory
	lookedUp     bool
}

// lost returns a stored topic that the file takes away on some day, or "". An empty list does not
// count, because it is an explicit request.
func (s *subjectLists) lost() string {
	var before, after []string
	stored, file := s.stored, s.file
	for len(stored)+len(file) > 0 {
		fromStored := len(file) == 0 || len(stored) > 0 && stored[0].day <= file[0].day
		fromFile := len(stored) == 0 || len(file) > 0 && file[0].day <= stored[0].day
		if fromStored {
			before, after, stored = stored[0].topics, stored[0].topics, stored[1:]
		}
		if fromFile {
			if file[0].hasTopics {
				after = file[0].topics
			}
			file = file[1:]
		}
		if topic := firstLacking(before, after); topic != "" && len(after) > 0 {
			return topic
		}
	}
	return ""
}

// hidden returns a topic that a file without days adds and a stored dated version ends, or "".
func (s *subjectLists) hidden() string {
	if len(s.stored) < 2 || len(s.file) > 1 || s.file[0].day != undated {
		return ""
	}
	return firstLacking(s.file[0].topics, slices.Concat(s.stored[0].topics, s.stored[len(s.stored)-1].topics))
}

// firstLacking returns the first of some topics that others lacks, or "".
func firstLacking(topics, others []string) string {
	for _, topic := range topics {
		if !slices.Contains(others, topic) {
			return topic
		}
	}
	return ""
}

// replacedLists finds the topics and tags that an import takes away by replacing their lists.
type replacedLists struct {
	stored   storedTopics
	subjects map[string]*subjectLists
	pending  map[string]*subjectLists // changed since they were compared with the stored topics
	err      error                    // of the first failed lookup

	lost, hidden, inFile, dropped findings
}

// findings has a topic or tag for each subject that a warning counts.
type findings map[string]string

// set records an item of a subject; "" = none.
func (f findings) set(subject, item string) {
	if item == "" {
		delete(f, subject)
	} else {
		f[subject] = item
	}
}

// warning formats the number of subjects, and the item and key of the first; "" = there are none.
func (f findings) warning(format string) string {
	if len(f) == 0 {
		return ""
	}
	first := slices.Min(slices.Collect(maps.Keys(f)))
	return fmt.Sprintf(format, len(f), f[first], first)
}

func newReplacedLists(list Lister) replacedLists {
	return replacedLists{stored: storedTopics{list: list}, subjects: map[string]*subjectLists{}, pending: map[string]*subjectLists{},
		lost: findings{}, hidden: findings{}, inFile: findings{}, dropped: findings{}}
}

// add takes the attributes of a row before they are written. It keeps their strings and lists.
func (r *replacedLists) add(ctx context.Context, u *protocol.SubjectUpdate) {
	if r.stored.list == nil || u.Set&(protocol.FieldTopics|protocol.FieldTags) == 0 {
		return
	}
	s := r.subjects[u.Key]
	if s == nil {
		s = &subjectLists{}
		r.subjects[u.Key] = s
	}
	lists := s.file.on(versionDay(u.Effective))
	tags := slices.Clip(u.Tags)
	for _, tag := range lists.tags {
		if !hasKind(u.Tags, tag.Kind) {
			tags = append(tags, tag)
		} else if tag.Text != "" && !slices.Contains(u.Tags, tag) {
			r.inFile.set(u.Key, tag.Text)
		}
	}
	lists.tags = tags
	if u.Set&protocol.FieldTopics == 0 {
		return
	}
	if topic := firstLacking(lists.topics, u.Topics); topic != "" {
		r.inFile.set(u.Key, topic)
	}
	lists.setTopics(u.Topics)
	if !s.lookedUp && r.err == nil {
		s.stored, r.err = r.stored.of(ctx, u.Key)
		s.lookedUp = true
	}
	if s.stored != nil {
		r.pending[u.Key] = s
	}
}

// warnings returns a text or "" for each kind of warning, about the rows so far.
func (r *replacedLists) warnings() []string {
	for key, s := range r.pending {
		r.lost.set(key, s.lost())
		r.hidden.set(key, s.hidden())
	}
	clear(r.pending)
	failure := ""
	if r.err != nil {
		failure = fmt.Sprintf("cannot check whether subjects lose topics: %v", r.err)
	}
	return []string{
		r.lost.warning("%d subjects lose a topic, such as %q of %s, because an import replaces all topics of a subject; to keep the " +
			"others, use kamaitachi import -members in place of this import (-undo restores them)"),
		r.hidden.warning("%d subjects get a topic only until their first dated change of topics, such as %q of %s; kamaitachi import " +
			"-members adds it on every date"),
		r.inFile.warning("rows of %d subjects replace each other's topics or tags, such as %q of %s, and the last row wins; kamaitachi " +
			"import -members takes one row for each, or separate them with ; in one cell, or date the rows in a column effective"),
		r.dropped.warning("rows of one report differ in the topics or tags of %d subjects, and only the first row counts, so %q of %s " +
			"is ignored; kamaitachi import -members takes one row for each, or separate them with ; in the first row"),
		failure,
	}
}
