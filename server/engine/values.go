package engine

import (
	"context"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Values lists topics, or the texts of a kind of tag, in order, with how many subjects carry each.
func (e *Engine) Values(q *protocol.ListValues, l *protocol.ValueList) error {
	return e.run(context.Background(), &request{op: protocol.OpValues, message: q, response: l})
}

func listValues(rt *derived.Root, q *protocol.ListValues, scope *listScope, l *protocol.ValueList) error {
	l.Applied, l.Values = rt.Applied(), l.Values[:0]
	_, limit, err := validate.Page(0, q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if err != nil {
		return err
	}
	kind, err := q.Kind()
	if err != nil {
		return err
	}
	if err := validate.Instant("at", q.At); err != nil {
		return err
	}
	var day model.Selection
	rt.ResolveDay(&day, q.At, protocol.Instant{})
	from, err := rt.Listed(q.Topic, &day, kind == hidden.Kind)
	if err != nil {
		return err
	}
	from, err = scope.keep(&rt.Root, from)
	if err != nil {
		return err
	}
	carried := map[string]int{}
	switch {
	case day.Past:
		for _, n := range from {
			countValues(carried, rt.SubjectAt(n, q.At.Seconds), kind)
		}
	case kind == "" && q.Topic == "" && !scope.limits():
		for topic, of := range rt.AllTopics() {
			carried[topic] = len(of)
		}
	default:
		for _, n := range from {
			countValues(carried, rt.Subject(n), kind)
		}
	}
	for _, value := range slices.Sorted(maps.Keys(carried)) {
		if len(l.Values) == limit {
			break
		}
		if value > q.After {
			l.Values = append(l.Values, protocol.ValueCount{Value: value, Subjects: carried[value]})
		}
	}
	return nil
}

// countValues counts the topics of a subject, or its texts of a kind of tag, none of which it has
// twice.
func countValues(carried map[string]int, s *protocol.Subject, kind string) {
	if kind == "" {
		for _, topic := range s.Topics {
			carried[topic]++
		}
		return
	}
	for _, t := range s.Tags {
		if t.Kind == kind {
			carried[t.Text]++
		}
	}
}
