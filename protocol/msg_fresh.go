package protocol

import "cmp"

// A snapshot of a topic or a selection can leave out overdue and delisted subjects, as a screen
// does (docs/reference/as-of.md). On the wire it does so only on request, because the routes of the
// legacy server must not, and an older gateway sends these as ordinary snapshots. Clients and
// /api/v2 therefore apply the default themselves, with SpellFresh.

// FreshCurrent is the value of Snapshot.Fresh and SelectSnapshot.Fresh that leaves out overdue and
// delisted subjects. Applications do not need it, since it is the default of clients.
const FreshCurrent = "current"

// freshField returns the field Fresh of a ranking, or nil if the message is no such ranking. named
// is true if the ranking names its subjects, so that the field has no effect.
func freshField(m Message) (fresh *string, named bool) {
	switch q := m.(type) {
	case *Snapshot:
		return &q.Fresh, q.Topic == ""
	case *SelectSnapshot:
		return &q.Fresh, q.Subject != ""
	}
	return nil, true
}

// LeavesOut reports whether a query, as a node receives it, leaves out overdue and delisted
// subjects.
func LeavesOut(q Query) bool {
	fresh, named := freshField(q)
	return !named && *fresh == FreshCurrent
}

// CheckFresh returns an error of CodeBadRequest if a value is not valid for the field Fresh of a
// ranking.
func CheckFresh(fresh string) error {
	if fresh == "" || fresh == FreshNone || fresh == FreshCurrent {
		return nil
	}
	return Errorf(CodeBadRequest, "fresh: found %.40q, but a ranking accepts only %s; to limit the age of its reports, set from",
		fresh, FreshNone)
}

// NeedsFreshSpelled reports whether SpellFresh would change a request.
func NeedsFreshSpelled(m Message) bool {
	fresh, named := freshField(m)
	return fresh != nil && *fresh != spelledFresh(*fresh, named)
}

// SpellFresh gives the field Fresh of an application's ranking the value to send. It ignores other
// requests. It must be applied only once, because it replaces FreshNone by the empty text.
func SpellFresh(m Message) {
	if fresh, named := freshField(m); fresh != nil {
		*fresh = spelledFresh(*fresh, named)
	}
}

// spelledFresh omits the field where its absence means the same. Such a request has the shortest
// encoding, and every node can decode it.
func spelledFresh(fresh string, named bool) string {
	if fresh == FreshNone || named && (fresh == "" || fresh == FreshCurrent) {
		return ""
	}
	return cmp.Or(fresh, FreshCurrent)
}

// WithoutFresh returns an encoded request for a node of release 0.7.0, whose rankings keep all
// subjects. It removes the field Fresh from a ranking, also inside a Page, a Watch or a Prepare.
// Clients set that field by default, so rejecting it would fail ordinary reads during an upgrade.
func (o Op) WithoutFresh(payload []byte) ([]byte, error) {
	m := o.Operation().Request()
	err := m.Decode(payload)
	if err != nil {
		return nil, err
	}
	switch m := m.(type) {
	case *Page:
		m.Query, err = m.Op.rankingWithoutFresh(m.Query)
	case *Watch:
		m.Query, err = m.Op.rankingWithoutFresh(m.Query)
	case *Prepare:
		m.Query, err = m.Op.rankingWithoutFresh(m.Query)
	default:
		if fresh, _ := freshField(m); fresh != nil {
			err, *fresh = CheckFresh(*fresh), ""
		}
	}
	return m.AppendTo(nil), err
}

// rankingWithoutFresh is WithoutFresh for the query inside another request, whose operation has not
// been checked.
func (o Op) rankingWithoutFresh(query []byte) ([]byte, error) {
	if o != OpSnapshot && o != OpSelectSnapshot {
		return query, nil
	}
	return o.WithoutFresh(query)
}
