package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// An explanation shows why a screen includes or excludes one subject. It consists of parts, which
// are the subexpressions of the screen with their values for that subject. For example, the
// condition pe < 10 has two parts: the comparison, and pe.
//
// On shards, only the owner of the subject has these values. The other shards run the same plan,
// because the options and the functions of the universe need their subjects too.

// Explain explains why a screen includes or excludes a subject. On shards, only the coordinator is
// certain to receive the complete explanation in r.
func (p Plan) Explain(q *protocol.Explain, r *protocol.Explanation) error {
	e := explainState{Explanation: r}
	if err := p.explain(q, &e); err != nil {
		return err
	}
	// If the owner is not the coordinator, it sends its explanation to the coordinator.
	var encoded string
	if p.Session.owns(e.number) && !p.Shards.Leads() {
		encoded = string(r.AppendTo(nil))
	}
	err := p.collect("explanation", textOfOneShard(&encoded))
	if err == nil && encoded != "" && p.Shards.Leads() {
		err = r.Decode([]byte(encoded))
		r.Applied = p.Session.universe.Root.Applied()
	}
	return err
}

// textOfOneShard returns a partial.Value for a text that at most one shard has set, while all other
// shards leave it empty. Fold.Least ignores empty texts, so the merge yields the text that was set.
func textOfOneShard(text *string) partial.Value {
	return func(f *partial.Fold) { f.Least(text) }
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
	number, exists := u.Root.Resolve(q.Subject)
	if !exists {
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
	// Find out how far the subject got: the option "fresh" is applied first, and then the option
	// "among". Only the subject's owner knows, so the shards merge these flags before they branch
	// on them.
	reached := func(o *optionCondition) bool { return o.program != nil && slices.Contains(o.seenNumbers(), number) }
	stillMember := slices.Contains(u.members.numbers(), number)
	reachedAmong := reached(&s.compiler.narrowing.among)
	reachedFresh := reached(&s.compiler.narrowing.fresh)
	var dropped exclusions
	firstDay := int64(math.MinInt64)
	if e.Member {
		dropped = u.exclusionOf(number)
	}
	if dropped.overdue {
		firstDay, _ = u.firstMemberDay(number)
	}
	err = p.mergeAcrossShards("standing", func(f *partial.Fold) {
		f.Any(&e.Member, &stillMember, &reachedAmong, &reachedFresh, &dropped.overdue, &dropped.delisted)
		f.Max(&firstDay)
	})
	if err != nil {
		return err
	}
	switch {
	case dropped.overdue:
		return p.explainOption(*q, datedFrom(firstDay), protocol.ExcludedByFresh, e)
	case dropped.delisted:
		return p.explainOption(*q, listedCondition, protocol.ExcludedByFresh, e)
	case stillMember:
		return p.explainParts(&q.Screen, names, e)
	case reachedAmong && q.Among != "":
		return p.explainOption(*q, q.Among, protocol.ExcludedByAmong, e)
	case reachedFresh && q.Fresh != "":
		condition := datedFrom(s.compiler.narrowing.firstFreshDay(&u.reader))
		return p.explainOption(*q, condition, protocol.ExcludedByFresh, e)
	}
	// The subject is not a member, or has no report.
	return nil
}

// listedCondition stands for the rule that drops delisted subjects.
const listedCondition = `lower(status) != "` + protocol.StatusDelisted + `"`

// explainOption explains the condition of the option that has removed the subject. The parameter
// option is protocol.ExcludedByFresh or protocol.ExcludedByAmong.
//
// It explains a copy of the screen in which the option's condition replaces the screen's condition.
// The copy keeps only the options that are applied earlier, so the subject remains a member.
func (p Plan) explainOption(q protocol.Explain, condition, option string, e *explainState) error {
	q.Where = condition
	q.Filters = nil
	q.Sort = nil
	q.Among = ""
	if option == protocol.ExcludedByFresh {
		q.Fresh = protocol.FreshNone
	}
	if err := p.explain(&q, e); err != nil {
		return err
	}
	e.Member = false
	e.ExcludedBy = option
	// Keep only the parts of the condition, and label them with the name of the option.
	e.Parts = slices.DeleteFunc(e.Parts, func(part protocol.ExplainedPart) bool { return part.In != "where" })
	for i := range e.Parts {
		e.Parts[i].In = option
	}
	return nil
}

// maxExplainRuns is the maximum number of times that one explanation runs its program.
const maxExplainRuns = 32

// explainParts fills in the first protocol.MaxParts parts of a screen's expressions.
//
// It compiles a program with one result for each part, up to a maximum number of parts. A function
// over time has parts for each of its steps, the reports in its window.
//
// Some steps appear in the explanation only if the subject has a report for them, which is known
// only after the program has run. The other steps are absent, but still count against the maximum,
// so the explanation may come out too short. The program is then compiled and run again without the
// steps that are now known to be absent.
func (p Plan) explainParts(q *protocol.Screen, names screenCatalog, e *explainState) error {
	s := p.Session
	if err := s.compiler.parse(q, names); err != nil {
		return err
	}
	// The remaining items of the field picks are columns, which the field shows contains too.
	conditionAndSortKeys := s.compiler.picks[:s.compiler.firstKey()+len(s.compiler.sorts)]
	items := slices.Concat(conditionAndSortKeys, s.compiler.shows)
	members := s.universe.members.numbers()
	// partsSoFar is the number of parts that the previous run has put into the explanation.
	partsSoFar := 0
	for range maxExplainRuns {
		// Each run may compile MaxParts parts beyond the parts that are already certain. e.listed
		// tells the compiler which steps the earlier runs have found present or absent.
		maxCompiled := partsSoFar + protocol.MaxParts
		program, parts, err := expr.Explain(names.comparing(q), items, maxCompiled, e.listed)
		if err != nil {
			return s.compiler.locateError(items, err)
		}
		// Without functions of the universe, it is enough to evaluate the one subject.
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
		// The owner decides whether another run is needed, and then tells all shards which steps it
		// has found so far, its progress. e.Reported is set only on the owner, and only if the
		// subject has a report. An empty progress means that the explanation is complete.
		var progress string
		compilerStoppedEarly := len(parts) >= maxCompiled
		if e.Reported && compilerStoppedEarly && len(e.Parts) < protocol.MaxParts {
			progress = e.progress()
		}
		err = p.mergeAcrossShards("progress", textOfOneShard(&progress))
		if err != nil || progress == "" {
			e.Parts = e.Parts[:min(len(e.Parts), protocol.MaxParts)]
			return err
		}
		partsSoFar, err = e.resume(progress)
		if err != nil {
			return err
		}
	}
	return protocol.Errorf(protocol.CodeTooLarge,
		"the expressions nest too many functions over time to be explained; explain a part of them")
}
