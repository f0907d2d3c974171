package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// A response says by which former keys its request has listed the subjects of its rows. Every shard
// knows all subjects, so the node that has the merged result adds them.

// takeFormer reports whether a former key has named a subject since the last call. The direct path
// leaves such a request to the general path.
func (s *scratch) takeFormer() bool {
	found := s.Resolver.FoundFormer
	s.Resolver.FoundFormer = false
	return found
}

// listedBy returns the keys that a query lists.
func listedBy(q protocol.Query) []string {
	switch q := q.(type) {
	case *protocol.SelectSnapshot:
		return []string{q.Selection.Subject}
	case *protocol.SelectPeriod:
		return []string{q.Selection.Subject}
	}
	_, keys := q.Scope()
	return keys
}

// listedByScreen returns the keys that a screen lists, once its saved screen is filled in. With
// Only, these are the caller's own keys, since an end user must not learn the list of the universe.
func listedByScreen(q *protocol.Screen) []string {
	switch {
	case len(q.Only) > 0:
		return q.Only
	case q.Selection.Subject != "":
		return []string{q.Selection.Subject}
	}
	return q.Subjects
}

// withRenamed runs a screen or a request of its kind, and sets the field Renamed of each response
// that has one. asked is the request with its saved screen filled in.
func (r *request) withRenamed(rt *derived.Root, asked protocol.Screening, run func() error) error {
	listed := listedByScreen(asked.Question())
	if panel, ok := r.message.(*protocol.Panel); ok && len(panel.RowSubjects) > 0 && rt.HasFormerKeys() {
		listed = slices.Concat(listed, panel.RowSubjects)
	}
	renamed := rt.Renamed(listed)
	setRenamed(r.response, nil)
	if len(renamed) == 0 {
		return run()
	}
	each, memo, response := r.each, r.memo, r.response
	defer func() { r.each, r.memo = each, memo }()
	if memo != nil { // A result that reuses the rows of an earlier one would not show which rows it has.
		memo.State, r.memo = nil, nil
	}
	if each != nil {
		r.each = func() error {
			setRenamed(response, renamed)
			return each()
		}
	}
	err := run()
	if err == nil {
		setRenamed(response, renamed)
	}
	return err
}

func setRenamed(response protocol.Message, renamed []protocol.Renamed) {
	switch response := response.(type) {
	case *protocol.ScreenResult:
		response.SetRenamed(renamed)
	case *protocol.PanelBatch:
		response.Renamed = renamed
	}
}
