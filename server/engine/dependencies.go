package engine

import (
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/versions"
)

// Dependency is something that an answer depends on: the place of its version.
type Dependency = versions.Dependency

// AppendDependencies appends what the answer to a query depends on (protocol.DependsOnScope): the
// catalog, and its topic or else its subjects, known and unknown ones. known is false where that is
// everything, so that nothing is appended.
func (e *Engine) AppendDependencies(dst []Dependency, q protocol.Query) (_ []Dependency, known bool) {
	topic, subjects := q.Scope()
	if protocol.Condition(q) != "" || protocol.WantsNotices(q) { // these may look at other tables, and at the day
		return dst, false
	}
	if rt := e.root.Load(); e.readsBeyondScope(&rt.Root, q) || rt.Share() != nil && readsSplit(&rt.Root, q) || e.betweenMidnights(rt) ||
		delays.IsAdjusted(q) && e.splitsUntracked(&rt.Root, q) {
		return dst, false
	}
	if v := q.Asked(); v != nil && len(v.Numbers) > 0 {
		return e.appendNumbered(dst, v.Numbers)
	}
	if topic == "" && len(subjects) == 0 || q.Op().Operation().Depends != protocol.DependsOnScope {
		return dst, false
	}
	// The response to a former key differs between clients, since only some know its field Renamed.
	if len(e.root.Load().Renamed(listedBy(q))) > 0 {
		return dst, false
	}
	if protocol.LeavesOut(q) {
		// A report of any subject may move the newest day, and so make a member overdue.
		rt := e.root.Load()
		slot, ok := rt.Catalog().Find(q.Asked().Table)
		if !ok || e.judgesByClock(&rt.Root, slot, q) {
			return dst, false
		}
		dst = append(dst, versions.Reports(rt.Catalog().Table(slot).Name))
	}
	dst = append(dst, versions.Catalog)
	if topic != "" {
		return append(dst, versions.Topic(topic)), true
	}
	for _, key := range subjects {
		dst = append(dst, versions.Subject(key))
	}
	return dst, true
}

// readsSplit reports whether a query without a condition reads a table of which a root has only a
// share. Versions do not follow the writes to the rest.
func readsSplit(rt *model.Root, q protocol.Query) bool {
	slot, ok := rt.Catalog().Find(tableOf(q))
	if !ok || rt.Partial(slot) {
		return true
	}
	var few [8]int
	return q.Asked() != nil && rt.Catalog().HasFormulas(slot) &&
		rt.FormulasPartial(slot, appendNamedFormulas(few[:0], rt.Catalog(), slot, q, &noChange))
}

// tableOf returns the table that a query names.
func tableOf(q protocol.Query) string {
	switch q := q.(type) {
	case *protocol.Get:
		return q.Table
	case *protocol.Search:
		return q.Table
	}
	return q.Asked().Table
}

// appendNumbered is AppendDependencies for subjects by number. A number means the same subject for
// ever, so it does not matter that the answer may be of a moment before.
func (e *Engine) appendNumbered(dst []Dependency, asked protocol.Numbers) (_ []Dependency, known bool) {
	rt, whole := e.root.Load(), len(dst)
	if asked.Epoch() != rt.NumberEpoch() {
		return dst, false
	}
	dst = append(dst, versions.Catalog)
	for i := range asked.Len() {
		n, ok := rt.FindNumber(asked.At(i))
		if !ok {
			return dst[:whole], false
		}
		dst = append(dst, versions.Subject(rt.Key(n)))
	}
	return dst, true
}

// Unchanged reports whether none of what is listed has changed after the applied index since. What
// Applied returned before the call is taken into account.
func (e *Engine) Unchanged(on []Dependency, since uint64) bool {
	e.current() // a day may have begun
	return e.versions.Unchanged(on, since)
}
