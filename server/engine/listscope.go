package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// listScope limits a list of subjects, topics or tags to the subjects that have enough reports in
// any of some tables. The zero value does not limit the list.
type listScope struct {
	slots []int
	// least is the number of reports that a subject needs in one of the tables.
	least int
	// counted has the keys of the subjects in scope once all shards have counted their reports. It
	// is nil on a single node.
	counted map[string]int
}

// scopeOf returns the scope of a request for subjects or values.
func scopeOf(rt *model.Root, request protocol.Message) (listScope, error) {
	var permitted []string
	switch q := request.(type) {
	case *protocol.ListValues:
		permitted = q.Permitted
	case *protocol.ListSubjects:
		if q.MinReports > 0 {
			slot, err := rt.Catalog().Slot(q.Table)
			return listScope{slots: []int{slot}, least: q.MinReports}, err
		}
		permitted = q.Permitted
	}
	if len(permitted) == 0 {
		return listScope{}, nil
	}
	scope := listScope{least: 1}
	for _, table := range permitted {
		// A user may be granted a table that does not exist yet.
		if slot, ok := rt.Catalog().Find(table); ok {
			scope.slots = append(scope.slots, slot)
		}
	}
	return scope, nil
}

func (l *listScope) limits() bool { return l.least > 0 }

// has reports whether this node has enough reports of a subject.
func (l *listScope) has(rt *model.Root, number uint32) bool {
	return slices.ContainsFunc(l.slots, func(slot int) bool { return int(rt.Table(slot).Summary(number).Reports) >= l.least })
}

// keep returns the subjects that are in scope. It fails with errSplit if other shards must count
// their reports first.
func (l *listScope) keep(rt *model.Root, subjects model.Members) (model.Members, error) {
	switch {
	case !l.limits():
		return subjects, nil
	case l.counted != nil:
		return slices.DeleteFunc(slices.Clone(subjects), func(n uint32) bool { return l.counted[rt.Key(n)] == 0 }), nil
	case rt.AnyPartial(l.slots):
		return nil, errSplit
	}
	return slices.DeleteFunc(slices.Clone(subjects), func(n uint32) bool { return !l.has(rt, n) }), nil
}
