package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Explain explains why a screen includes or excludes a subject. The shard that owns the subject
// fills in the parts. The other shards take part only in the options and in the functions of the
// universe.
func (p Plan) Explain(q *protocol.Explain, r *protocol.Explanation) error {
	e := explainState{Explanation: r}
	if err := p.explain(q, &e); err != nil {
		return err
	}
	var encoded string
	if p.Session.owns(e.number) && !p.Shards.Leads() {
		encoded = string(r.AppendTo(nil))
	}
	err := p.collect("explanation", func(f *partial.Fold) { f.Least(&encoded) })
	if err == nil && encoded != "" && p.Shards.Leads() {
		err = r.Decode([]byte(encoded))
		r.Applied = p.Session.universe.Root.Applied()
	}
	return err
}

// explain opens, compiles and narrows the screen. It then explains either the screen's expressions,
// or the option that has removed the subject.
func (p Plan) explain(q *protocol.Explain, e *explainState) error {
	s := p.Session
	u := &s.universe
	*e.Explanation = protocol.Explanation{Applied: u.Root.Applied()}
	names, err := u.open(&q.Screen)
	if err != nil {
		return err
	}
	number, known := u.Root.Find(q.Subject)
	if !known {
		hint := suggest.Hint(q.Subject, u.Root.KeysNear(q.Subject))
		return protocol.Errorf(protocol.CodeNotFound, "unknown subject %q%s", q.Subject, hint)
	}
	group, program, err := s.compile(&q.Screen, names, nil)
	if err != nil {
		return err
	}
	e.number = number
	e.Subject = s.page.rowOf(number)
	e.Member = slices.Contains(u.members.numbers(), number)
	if group != nil {
		e.Subject.Group = groupName(group, u.reader.Subject(number))
	}
	if err := p.narrow(program); err != nil {
		return err
	}
	reached := func(o *optionCondition) bool { return o.program != nil && slices.Contains(o.seenNumbers(), number) }
	// kept says whether the subject is still a member. among and fresh say whether it reached that
	// option. Only the subject's owner knows, so the shards share these flags.
	kept := slices.Contains(u.members.numbers(), number)
	among := reached(&s.compiler.narrowing.among)
	fresh := reached(&s.compiler.narrowing.fresh)
	switch err := p.share("standing", func(f *partial.Fold) { f.Any(&e.Member, &kept, &among, &fresh) }); {
	case err != nil:
		return err
	case kept:
		return p.explainParts(&q.Screen, names, e)
	case among && q.Among != "":
		return p.explainOption(*q, q.Among, protocol.ExcludedByAmong, e)
	case fresh && q.Fresh != "":
		condition := notices.DatedFrom(s.compiler.narrowing.firstFreshDay(&u.reader))
		return p.explainOption(*q, condition, protocol.ExcludedByFresh, e)
	}
	// The subject is not a member, or has no report.
	return nil
}

// explainOption explains the condition of the option that has removed the subject.
func (p Plan) explainOption(q protocol.Explain, condition, by string, e *explainState) error {
	q.Where = condition
	q.Filters = nil
	q.Sort = nil
	q.Among = ""
	if by == protocol.ExcludedByFresh {
		q.Fresh = ""
	}
	if err := p.explain(&q, e); err != nil {
		return err
	}
	e.Member, e.ExcludedBy = false, by
	e.Parts = slices.DeleteFunc(e.Parts, func(part protocol.ExplainedPart) bool { return part.In != "where" })
	for i := range e.Parts {
		e.Parts[i].In = by
	}
	return nil
}

// maxExplainRuns is the maximum number of times that one explanation runs its program.
const maxExplainRuns = 32

// explainParts lists the first protocol.MaxParts parts of a screen's expressions. Only a run shows
// which steps of functions over time are listed. If unlisted steps have used up the room for parts,
// the program is compiled and run again without them. Only the subject's owner can tell, so it
// shares its progress with the other shards.
func (p Plan) explainParts(q *protocol.Screen, names screenCatalog, e *explainState) error {
	s := p.Session
	if err := s.compiler.parse(q, names); err != nil {
		return err
	}
	items := slices.Concat(s.compiler.picks[:s.compiler.firstKey()+len(s.compiler.sorts)], s.compiler.shows)
	members := s.universe.members.numbers()
	listed := 0
	for range maxExplainRuns {
		room := listed + protocol.MaxParts
		program, parts, err := expr.Explain(names, items, room, e.listed)
		if err != nil {
			return s.compiler.locateError(items, err)
		}
		if program.AcrossUniverse() {
			s.universe.members.partition(members)
		} else {
			s.universe.members.partitionList([]uint32{e.number})
		}
		m := expr.NewMachine(program)
		if err := p.computeFunctions(&s.universe, m, expr.AppendConstants(nil, items)); err != nil {
			return err
		}
		if err := s.explainRun(e, program, m, parts); err != nil {
			return err
		}
		// An empty progress means that the explanation is complete.
		var progress string
		if e.Reported && len(parts) >= room && len(e.Parts) < protocol.MaxParts {
			progress = e.progress()
		}
		if err := p.share("progress", func(f *partial.Fold) { f.Least(&progress) }); err != nil || progress == "" {
			e.Parts = e.Parts[:min(len(e.Parts), protocol.MaxParts)]
			return err
		}
		if listed, err = e.resume(progress); err != nil {
			return err
		}
	}
	return protocol.Errorf(protocol.CodeTooLarge,
		"the expressions nest too many functions over time to be explained; explain a part of them")
}
