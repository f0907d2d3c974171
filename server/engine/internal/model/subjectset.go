package model

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/query/keytable"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// SubjectSet is the members of a topic or, with a kind of tag, those of them that a selection
// matches.
type SubjectSet struct {
	Topic, Kind, Keyword string
	Exact                bool // the tag's text is the keyword
	// Without holds members that do not count. The method Has does not know them.
	Without LeftOut
}

// SetOf returns the set of a selection, whatever subject that names.
func SetOf(s *protocol.Selection) SubjectSet {
	return SubjectSet{Topic: s.Topic, Kind: s.Kind, Keyword: s.Keyword, Exact: s.Match == protocol.MatchExact && s.Keyword != ""}
}

func (ss *SubjectSet) Has(s *protocol.Subject) bool {
	return slices.Contains(s.Topics, ss.Topic) && (ss.Kind == "" || ss.tagged(s.Tags)) && !hidden.Is(s)
}

// IsWholeTopic reports whether the set has every member of its topic.
func (ss *SubjectSet) IsWholeTopic() bool { return ss.Kind == "" && ss.Without.IsEmpty() }

// tagged reports whether one of tags is of the kind and contains the keyword, or is it.
func (ss *SubjectSet) tagged(tags []protocol.Tag) bool {
	for i := range tags {
		t := &tags[i]
		if t.Kind == ss.Kind && (t.Text == ss.Keyword || !ss.Exact && strings.Contains(t.Text, ss.Keyword)) {
			return true
		}
	}
	return false
}

// Matching returns those of the topic's members that are in the set, in memory of sc if that takes
// any.
func (r *Root) Matching(ss *SubjectSet, topic Members, sc *Resolver) Members {
	if ss.IsWholeTopic() {
		return topic
	}
	sc.numbers = sc.numbers[:0]
	for _, n := range topic {
		if !ss.Without.Has(n) && (ss.Kind == "" || ss.tagged(r.Subject(n).Tags)) {
			sc.numbers = append(sc.numbers, n)
		}
	}
	return sc.numbers
}

func (r *Root) Topic(name string) (Members, error) {
	m, ok := r.topics[name]
	if !ok && !r.hidden.hasTopic(name) && !r.ever(name) && !r.awaitsSubjects {
		hint := ""
		if r.SuggestsNames() {
			hint = suggest.Hint(name, maps.Keys(r.topics))
		}
		return nil, protocol.Errorf(protocol.CodeNotFound, "unknown topic %q%s", name, hint)
	}
	return m, nil
}

// ResolveSet makes p one of a set.
func (r *Root) ResolveSet(p *Selection, set SubjectSet, sc *Resolver) error {
	topic, err := r.Topic(set.Topic)
	p.Set, p.Numbers, p.Sorted, p.Distinct = set, topic, true, true
	if err == nil && p.Past {
		r.resolvePast(p, sc)
	}
	return err
}

// resolvePast makes the members that a set had on the day of p a list, unless they are those
// of today.
func (r *Root) resolvePast(p *Selection, sc *Resolver) {
	was := r.TopicAt(p.Set.Topic, p.Day)
	if p.Set.Kind == "" && sameMembers(was, p.Numbers) {
		return
	}
	if p.Set.Kind != "" {
		sc.numbers = sc.numbers[:0]
		for _, n := range was {
			if p.Set.tagged(r.SubjectIn(p, n).Tags) {
				sc.numbers = append(sc.numbers, n)
			}
		}
		was = sc.numbers
	}
	p.Set, p.Numbers = SubjectSet{}, was
}

// ResolveDay resolves on which day the attributes of subjects count: that of timestamp, else of
// known, else today.
func (r *Root) ResolveDay(p *Selection, timestamp, known protocol.Instant) {
	if r.dated == nil {
		return
	}
	if !timestamp.Given {
		timestamp = known
	}
	if timestamp.Given && !r.IsToday(timestamp.Seconds) {
		p.Past, p.Day = true, timestamp.Seconds
	}
}

// SubjectIn returns a subject as it was on the day of p.
func (r *Root) SubjectIn(p *Selection, number uint32) *protocol.Subject {
	if p.Past {
		return r.SubjectAt(number, p.Day)
	}
	return r.Subject(number)
}

// ResolveSelection makes p one of a selection: of a set or, where it names a subject, of
// that if it is in the set (docs/internals/spec/semantics.md, rule 19).
func (r *Root) ResolveSelection(p *Selection, s *protocol.Selection, sc *Resolver) error {
	switch {
	case s.Kind == "":
		return protocol.Errorf(protocol.CodeBadRequest, "selection.id: a tag kind is required")
	case s.Topic == "":
		return protocol.Errorf(protocol.CodeBadRequest, "selection.topic: a topic is required")
	case s.Match > protocol.MatchExact:
		return protocol.Errorf(protocol.CodeBadRequest, "selection.match: %d is neither 0 (contains) nor 1 (exact)", s.Match)
	}
	set := SetOf(s)
	if err := r.ResolveSet(p, set, sc); err != nil || s.Subject == "" {
		return err
	}
	p.Set, sc.numbers = SubjectSet{}, sc.numbers[:0]
	if n, ok := r.Resolve(s.Subject); ok && set.Has(r.SubjectIn(p, n)) {
		sc.FoundFormer = sc.FoundFormer || r.Key(n) != s.Subject
		sc.numbers = append(sc.numbers, n)
	}
	p.Numbers = sc.numbers
	return nil
}

// FindAll returns the subjects that keys name for a read, in the order of keys and as often as they
// are listed (docs/internals/spec/semantics.md, rule 8). It looks for former keys only if some key
// is not current.
func (r *Root) FindAll(s *Resolver, keys []string) []uint32 {
	if cap(s.numbers) < len(keys) {
		s.numbers = make([]uint32, len(keys)+len(keys)/4)
	}
	numbers := s.numbers[:len(keys)]
	s.numbers = numbers[:r.keys.FindAll(numbers, keys, r.count, &s.probes, r.Key)]
	if r.gap.size > 0 {
		s.numbers = slices.DeleteFunc(s.numbers, r.gap.has)
	}
	if len(s.numbers) < len(keys) && r.former != nil {
		return r.resolveAll(s, keys)
	}
	return s.numbers
}

// Distinct removes repetitions from numbers; the first of each stays in its place
// (docs/internals/spec/semantics.md, rule 7).
func (r *Root) Distinct(s *Resolver, numbers []uint32) []uint32 {
	if need := int(r.count>>6) + 1; len(s.seen) < need {
		s.seen = make([]uint64, need+need/4)
	}
	once := numbers[:0]
	for _, n := range numbers {
		if bit := uint64(1) << (n & 63); s.seen[n>>6]&bit == 0 {
			s.seen[n>>6] |= bit
			once = append(once, n)
		}
	}
	for _, n := range once {
		s.seen[n>>6] = 0
	}
	return once
}

// SortByKey orders subjects as those are that tie (rank.CompareKeys).
func (r *Root) SortByKey(numbers []uint32) {
	slices.SortFunc(numbers, func(a, b uint32) int { return rank.CompareKeys(r.Subject(a).Key, r.Subject(b).Key) })
}

// Selection is the resolved subjects of a query.
type Selection struct {
	Set      SubjectSet // of a topic or a selection; of a list it is empty
	Numbers  []uint32   // of the list, or of all members of the topic
	Past     bool       // the subjects count as they were on another day than today
	Day      int64      // a second of that day
	Sorted   bool       // numbers are in the order of subject keys; otherwise as the query lists them
	Distinct bool       // no number is repeated
}

// Resolver is the working memory for resolving subjects. A result is valid until its next use.
type Resolver struct {
	// FoundFormer is set when a former key has named a subject. Only its reader clears it.
	FoundFormer bool

	numbers []uint32
	seen    []uint64 // bit set over subject numbers; all zero between calls
	probes  keytable.Probes
}
