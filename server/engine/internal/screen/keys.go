package screen

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// The function of() reads the reports of another subject, which it names by its subject key. A key
// that is not a literal is a computed key: it may come from a tag, for example, and so name a
// different subject in each row. This file limits the number of computed keys, tracks the subjects
// that they name for the cache, and supports the notices about keys that name no subject.

// KeyHolders returns the subjects for which a screen may compute keys, so that the distinct keys
// can be counted and limited. These are the subjects that the screen lists, or else the subjects
// that belong to its topic on any day, or else all visible subjects.
func KeyHolders(rt *model.Root, q *protocol.Screen) []uint32 {
	if len(q.Subjects) > 0 {
		return rt.DropHidden(rt.FindAll(new(model.Resolver), q.Subjects))
	}
	topic := cmp.Or(q.Topic, q.Selection.Topic)
	inTopic := func(s *protocol.Subject) bool { return topic == "" || slices.Contains(s.Topics, topic) }
	// A subject's timeline holds its attributes as they have been over time.
	return slices.DeleteFunc(slices.Clone(rt.VisibleSubjects()), func(n uint32) bool {
		return !slices.ContainsFunc(rt.Timeline(n).States(), inTopic)
	})
}

// checkKeys rejects a screen whose expressions have too many computed keys.
func checkKeys(rt *model.Root, q *protocol.Screen, reads *model.Reads) error {
	return reads.CheckKeys(rt, func() []uint32 { return KeyHolders(rt, q) })
}

// appendKeyed extends cacheKey with a fingerprint of all subjects that of() can read by a computed
// key. The fingerprint covers their attributes and their series in the given tables, so a write to
// any of them leads to another cache key. ok is false if there are too many such subjects, and then
// nothing may be cached.
func appendKeyed(cacheKey []byte, rt *model.Root, sources []expr.KeySource, slots []int) (_ []byte, ok bool) {
	cacheKey = binary.AppendUvarint(cacheKey, rt.SubjectsVersion())
	// The series versions are appended only temporarily, and are then replaced by their hash.
	start := len(cacheKey)
	for _, source := range sources {
		subjects, ok := rt.KeyedSubjects(source)
		if !ok {
			return cacheKey, false
		}
		for _, number := range subjects {
			for _, slot := range slots {
				cacheKey = binary.AppendUvarint(cacheKey, seriesVersion(rt, slot, number))
			}
		}
	}
	return binary.LittleEndian.AppendUint64(cacheKey[:start], xxhash.Sum64(cacheKey[start:])), true
}

// shownKeys returns the calls to of() in the formulas that a ranking returns as additional columns.
// It leaves out the column by which the ranking sorts.
func (r *Ranking) shownKeys(rt *model.Root) (keys []*expr.KeyUsage) {
	catalog := rt.Catalog()
	for _, column := range r.Formulas {
		f := catalog.Formula(r.Moment.Own(), column)
		isSortColumn := column == r.Column
		if !isSortColumn && f.Err == nil && catalog.ReadsOf(f).HasOthers() {
			items := []expr.Item{{Tree: expr.IndicatorTree(catalog.ColumnID(r.Moment.Own(), column))}}
			usages := expr.Usages(screenCatalog{rt, r.Moment.Own()}, items, 0, nil)
			keys = append(keys, usages[0].Keys...)
		}
	}
	return keys
}

// inspectKeysByDay looks for notices about the keys of of() in a ranking that ranks each day
// separately. It moves the universe to each day in turn, and does not move it back.
func (a *auditRecord) inspectKeysByDay(u *universe, r *Ranking, usages []expr.Usage) error {
	if !notices.HasKeys(usages) {
		return nil
	}
	slot := r.Moment.Own()
	for _, candidates := range r.Days {
		end := pit.EndOfDay(pit.DayOf(candidates[0].Date))
		moment := asof.OfRow(u.Root.Catalog(), slot, end, r.Moment.KnownIn(slot), asof.ShareBasis{}, u.clockOf(slot))
		u.openAt(&asof.Evaluation{Moment: moment, Types: r.Filter.TypeChoice})
		a.begin()
		// The audit keeps one list of subjects for each expr.Scope, such as the matches or the
		// whole universe. Here every list gets all candidates of the day.
		for scope := range a.Subjects {
			for _, c := range candidates {
				a.Subjects[scope] = append(a.Subjects[scope], c.Number)
			}
		}
		a.Begin(&u.reader, notices.Query{Usages: usages})
		a.InspectKeys()
		if err := u.reader.Failure(); err != nil {
			return err
		}
	}
	return nil
}

// KeyHint implements notices.Cache. It returns a suggestion for a key that names no subject. The
// suggestion is cached, because a list or a formula repeats the same key in every request.
func (u *universe) KeyHint(key string) string {
	if !u.Root.SuggestsNames() {
		return "" // The cache may have a hint from before a user was restricted.
	}
	id := binary.AppendUvarint(binary.AppendUvarint(nil, u.Root.Epoch()), u.Root.SubjectsVersion())
	hint, err := u.service.keyHints.get(append(id, key...), func() (string, error) {
		// The search for similar keys is too slow for a quick screen (see quick.go).
		if u.Quick {
			return "", ErrExpensive
		}
		return notices.KeyHint(u.Root, key), nil
	})
	u.reader.Fail(err)
	return hint
}
