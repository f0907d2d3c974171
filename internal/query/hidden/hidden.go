// Package hidden defines the tag that hides a subject (docs/internals/spec/semantics.md, rule 41).
//
// A tag is listed, exported, backed up, renamed and undone like any other, and only a write that
// names its kind changes it. So hiding needs no field in any message.
package hidden

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Kind is the kind of the tag. Each text names an owner that hides the subject, such as a feed.
const Kind = tagkind.Hidden

// IsTag reports whether a tag has the kind.
func IsTag(t protocol.Tag) bool { return t.Kind == Kind }

// Is reports whether a stored subject is hidden. A nil subject is not.
func Is(s *protocol.Subject) bool { return s != nil && slices.ContainsFunc(s.Tags, IsTag) }

// Owners returns who hides a subject. The texts share their memory with the subject.
func Owners(s *protocol.Subject) (owners []string) {
	for _, t := range s.Tags {
		if IsTag(t) {
			owners = append(owners, t.Text)
		}
	}
	return owners
}

// Update returns the update after which exactly these owners hide a subject. Without owners, it
// shows the subject.
func Update(key string, owners ...string) protocol.SubjectUpdate {
	if len(owners) == 0 {
		owners = []string{""}
	}
	u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}, Set: protocol.FieldTags}
	for _, owner := range owners {
		u.Tags = append(u.Tags, protocol.Tag{Kind: Kind, Text: owner})
	}
	return u
}
