package export

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// firstChosenPage is the number of subjects that the search for Options.Subjects lists first. Each
// further page is twice as long.
const firstChosenPage = 16

// layout lists the subjects and returns which columns they need. It keeps those of Options.Subjects
// and refuses unknown ones.
func (e *Export) layout(ctx context.Context) (l dataframe.Layout, err error) {
	kinds, wanted := map[string]bool{}, map[string]bool{}
	for _, key := range e.o.Subjects {
		wanted[key] = true
	}
	if len(wanted) > 0 {
		e.chosen = &protocol.SubjectList{}
	}
	note := func(tags []protocol.Tag) {
		for _, tag := range tags {
			kinds[tag.Kind] = true
		}
	}
	sortedKeys, limit := slices.Sorted(maps.Keys(wanted)), protocol.MaxLimit
	if e.chosen != nil {
		limit = firstChosenPage
	}
	for !e.listed && (e.chosen == nil || e.skipToNext(sortedKeys)) {
		list, err := e.list(ctx, limit)
		if err != nil {
			return l, err
		}
		limit = min(2*limit, protocol.MaxLimit)
		if e.chosen != nil {
			list = choose(list, wanted)
			e.chosen.Subjects = append(e.chosen.Subjects, list.Subjects...)
			e.chosen.History = append(e.chosen.History, list.History...)
		}
		for _, s := range list.Subjects {
			l.FiscalYearEnd = l.FiscalYearEnd || s.FiscalYearEnd != 0
			note(s.Tags)
		}
		for i := range list.History {
			l.Effective, l.FiscalYearEnd = true, l.FiscalYearEnd || list.History[i].FiscalYearEnd != 0
			note(list.History[i].Tags)
		}
		if len(kinds) > maxKinds {
			return l, protocol.Errorf(protocol.CodeTooLarge, "the subjects have tags of more than %d kinds, and each is a column; "+
				"export some of the subjects at a time", maxKinds)
		}
	}
	e.listed, e.after = false, ""
	if slices.ContainsFunc(e.o.Subjects, func(key string) bool { return wanted[key] }) { // choose takes away what it finds
		if err := e.replaceFormerKeys(ctx, wanted); err != nil {
			return l, err
		}
		return e.layout(ctx)
	}
	l.Kinds = slices.Sorted(maps.Keys(kinds))
	return l, nil
}

// skipToNext moves the listing forward to just before the first of some sorted keys that it has not
// passed, so that an export of a few subjects does not list the whole market. It reports whether
// such a key remains.
func (e *Export) skipToNext(keys []string) bool {
	next, isLastListed := slices.BinarySearch(keys, e.after)
	if isLastListed {
		next++
	}
	if next == len(keys) {
		return false
	}
	// A listing begins after a text, and a prefix of the key sorts shortly before it.
	_, lastRune := utf8.DecodeLastRuneInString(keys[next])
	e.after = max(e.after, keys[next][:len(keys[next])-lastRune])
	return true
}

// replaceFormerKeys replaces the missing keys in Options.Subjects by the current keys of their
// subjects. It fails for a key that is no former key either.
func (e *Export) replaceFormerKeys(ctx context.Context, missing map[string]bool) error {
	e.o.Subjects = slices.Clone(e.o.Subjects)
	for i, key := range e.o.Subjects {
		if !missing[key] {
			continue
		}
		var l protocol.SubjectList
		q := protocol.ListFormerHolders(key)
		q.Topic = e.o.Topic
		if err := e.reader.Subjects(ctx, q, &l); err != nil {
			return err
		}
		if len(l.Subjects) != 1 || key == protocol.NoSubject || missing[l.Subjects[0].Key] {
			return protocol.Errorf(protocol.CodeNotFound, "there is no subject %.80q%s", key, e.ofTopic())
		}
		e.o.Subjects[i] = l.Subjects[0].Key
		e.Renamed = append(e.Renamed, protocol.Renamed{From: key, To: e.o.Subjects[i]})
	}
	slices.SortFunc(e.Renamed, func(a, b protocol.Renamed) int { return strings.Compare(a.From, b.From) })
	e.Renamed = slices.Compact(e.Renamed)
	return nil
}

func (e *Export) ofTopic() string {
	if e.o.Topic == "" {
		return ""
	}
	return fmt.Sprintf(" in the topic %.80q", e.o.Topic)
}

// list returns the next subjects, at most so many.
func (e *Export) list(ctx context.Context, limit int) (*protocol.SubjectList, error) {
	var l protocol.SubjectList
	q := protocol.ListSubjects{Topic: e.o.Topic, After: e.after, Limit: limit, History: true}
	if err := e.reader.Subjects(ctx, &q, &l); err != nil {
		return nil, err
	}
	if e.listed = len(l.Subjects) < limit; !e.listed {
		e.after = l.Subjects[limit-1].Key
	}
	e.Applied = l.Applied
	return &l, nil
}

// choose returns the wanted ones of a list, which are no longer wanted then.
func choose(l *protocol.SubjectList, wanted map[string]bool) *protocol.SubjectList {
	kept, found := &protocol.SubjectList{}, map[string]bool{}
	for _, s := range l.Subjects {
		if wanted[s.Key] {
			kept.Subjects = append(kept.Subjects, s)
			found[s.Key], wanted[s.Key] = true, false
		}
	}
	for _, v := range l.History {
		if found[v.Subject] {
			kept.History = append(kept.History, v)
		}
	}
	return kept
}
