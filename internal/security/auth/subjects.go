package auth

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// SubjectFilter keeps a request from revealing a subject that its user may not see. A restricted
// user sees only the subjects that have a report in a permitted table.
//
// The engine follows former keys for all users alike, so that they can share its results. Most
// responses are safe as they are, because they name a subject only together with its rows in a
// permitted table. Three name the current key without such a row: an explanation, the list Renamed
// of a panel, and the error of a write. Nodes and gateways pass these through a SubjectFilter, on
// every port.
//
// A filter serves one request. It does nothing unless its user is restricted.
type SubjectFilter struct {
	user   *User
	source Source
	// renamed has the current keys of the visible subjects that have former keys. It is nil until
	// it is needed.
	renamed map[string]bool
}

// Filter returns the filter for one request of a user, who may be nil.
func (u *User) Filter(source Source) *SubjectFilter { return &SubjectFilter{user: u, source: source} }

// HideInBatch removes the subjects that the user may not see from the list Renamed of a batch.
func (s *SubjectFilter) HideInBatch(ctx context.Context, batch *protocol.PanelBatch) error {
	if !s.user.Restricted() || len(batch.Renamed) == 0 {
		return nil
	}
	if err := s.listRenamed(ctx); err != nil {
		return err
	}
	// The engine shares the list between batches.
	batch.Renamed = slices.DeleteFunc(slices.Clone(batch.Renamed), func(r protocol.Renamed) bool { return !s.renamed[r.To] })
	return nil
}

// HidesError reports whether HideInError may change an error for the user.
func (u *User) HidesError(err error) bool { return u.Restricted() && protocol.IsFormerKeyWrite(err) }

// HideInError returns the error of a request as the user may see it. A write under a former key
// stays rejected, but the error names the current key only if that subject is known to be visible.
func (s *SubjectFilter) HideInError(ctx context.Context, err error) error {
	if !s.user.HidesError(err) {
		return err
	}
	renamed, ok := protocol.RenamedInError(err)
	if ok && s.listRenamed(ctx) == nil && s.renamed[renamed.To] {
		return err
	}
	hidden := protocol.Errorf(protocol.CodeBadRequest,
		"the key %q belonged to another subject, so it cannot be written; if a new company has taken it, "+
			"ask a user of all tables to create its subject with the option reuse_keys", renamed.From)
	hidden.Detail = protocol.FormerKeyWrite
	return hidden
}

// listRenamed fills s.renamed, unless it is filled. A join may list any number of former keys, so
// one list is cheaper than a search for each key.
func (s *SubjectFilter) listRenamed(ctx context.Context) error {
	if s.renamed != nil {
		return nil
	}
	q := protocol.ListSubjects{
		Tags: []protocol.Tag{{Kind: protocol.FormerKeyTag}},
		// Only the initial attributes of a subject give it former keys.
		At:        protocol.At(protocol.MinTime),
		Limit:     protocol.MaxLimit,
		Permitted: s.user.Tables,
	}
	renamed := map[string]bool{}
	for {
		var page protocol.SubjectList
		if err := s.source.Subjects(ctx, &q, &page); err != nil {
			return err
		}
		for _, subject := range page.Subjects {
			renamed[subject.Key] = true
			q.After = subject.Key
		}
		if len(page.Subjects) < q.Limit {
			s.renamed = renamed
			return nil
		}
	}
}

// checkExplained returns the error for an unknown subject if the user may not see the explained
// subject. Like that error, it names the key of the request, which may be a former key.
func (s *SubjectFilter) checkExplained(ctx context.Context, q *protocol.Explain, e *protocol.Explanation) error {
	// A subject with a report in the screen's table is in a permitted table.
	if !s.user.Restricted() || e.Reported {
		return nil
	}
	key := e.Subject.Subject
	var found protocol.SubjectList
	// A search puts the subjects with this key first.
	if err := s.source.Subjects(ctx, &protocol.ListSubjects{Query: key, Permitted: s.user.Tables}, &found); err != nil {
		return err
	}
	if slices.ContainsFunc(found.Subjects, func(subject *protocol.Subject) bool { return subject.Key == key }) {
		return nil
	}
	return protocol.Errorf(protocol.CodeNotFound, "unknown subject %q", q.Subject)
}
