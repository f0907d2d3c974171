package members

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// write is one conditional request.
type write struct {
	updates   []protocol.SubjectUpdate
	expected  uint64
	bytes     int
	subjects  int  // that it completes
	continues bool // the preceding write has changed a part of its first subject
}

// step changes the version of one day.
type step struct {
	result  version
	updates []protocol.SubjectUpdate
	growth  int // of the number of dated versions
}

// stepOf returns the step between two versions of a day. It has no updates if they are equal.
func stepOf(key string, from, to version) step {
	s := step{result: to}
	sameFields := from.Name == to.Name && from.Status == to.Status && from.Category == to.Category && from.FiscalYearEnd == to.FiscalYearEnd
	if sameFields && slices.Equal(from.Topics, to.Topics) && slices.Equal(from.Tags, to.Tags) && (from.Set == to.Set || !to.Effective.Given) {
		return s
	}
	u := protocol.SubjectUpdate{Effective: to.Effective, Set: to.Set, Subject: protocol.Subject{Key: key, Name: to.Name, Status: to.Status,
		Category: to.Category, FiscalYearEnd: to.FiscalYearEnd, Topics: to.Topics, Tags: to.Tags}}
	var dropped []protocol.Tag
	for _, tag := range from.Tags {
		if _, set := to.list(tag.Kind); !set {
			dropped = append(dropped, protocol.Tag{Kind: tag.Kind})
		}
	}
	switch {
	case !to.Effective.Given:
		u.Set = protocol.FieldTopics | protocol.FieldTags
		u.Tags = append(slices.Compact(dropped), u.Tags...)
		u.ReplaceFormerKeys()
	case to.Set == 0:
		s.growth = -1
	case from.Set == 0:
		s.growth = 1
	case from.Set&^to.Set != 0 || dropped != nil: // an update cannot take a field out of a version
		s.updates = append(s.updates, u.Cleared())
	}
	s.updates = append(s.updates, u)
	return s
}

// stepsOf returns the steps between two histories. Those that make room come first.
func stepsOf(key string, from, to history) (steps []step) {
	days := append(from.days(), to.days()...)
	slices.Sort(days)
	for _, day := range slices.Compact(days) {
		if s := stepOf(key, from.on(day), to.on(day)); s.updates != nil {
			steps = append(steps, s)
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.growth, b.growth) })
	return steps
}

// writesOf returns the writes that turn one history of a subject into another. That is one write,
// unless a node would reject it: it counts replaced versions against the limit too.
func writesOf(key string, from, to history, maxBytes int) ([]write, error) {
	if err := checkLimits(key, to); err != nil {
		return nil, err
	}
	var writes []write
	state, room := maps.Clone(from), 0
	for _, s := range stepsOf(key, from, to) {
		bytes, versions := len((&protocol.PutSubjects{Subjects: s.updates}).AppendTo(nil)), 0
		if s.result.Effective.Given && s.result.Set != 0 {
			versions = 1
		}
		if n := len(writes); n == 0 || versions > room || writes[n-1].bytes+bytes > maxBytes {
			writes = append(writes, write{expected: state.digest(key), continues: n > 0})
			room = protocol.MaxVersions - (len(state) - 1)
		}
		switch {
		case versions > room:
			return nil, fmt.Errorf("%w: subject %q has the maximum of %d dated versions, which leaves no room to change one",
				importer.ErrLimit, key, protocol.MaxVersions)
		case bytes > maxBytes:
			return nil, fmt.Errorf("%w: writing the topics and tags of subject %q takes %d bytes, and a request has room for %d; raise "+
				"limits.max_request of the node", importer.ErrLimit, key, bytes, maxBytes)
		}
		w := &writes[len(writes)-1]
		w.updates = append(w.updates, s.updates...)
		w.bytes += bytes
		room -= versions
		state.put(s.result)
	}
	if n := len(writes); n > 0 {
		writes[n-1].subjects = 1
	}
	return writes, nil
}

func checkLimits(key string, h history) error {
	topics, tags := 0, 0
	for _, v := range h {
		topics, tags = max(topics, len(v.Topics)), max(tags, len(v.Tags))
	}
	for _, limit := range []struct {
		what       string
		n, maximum int
	}{{"dated versions", len(h) - 1, protocol.MaxVersions}, {"topics", topics, protocol.MaxTopics}, {"tags", tags, protocol.MaxTags}} {
		if limit.n > limit.maximum {
			return fmt.Errorf("%w: subject %q would have %d %s, at most %d are allowed", importer.ErrLimit, key, limit.n, limit.what,
				limit.maximum)
		}
	}
	return nil
}
