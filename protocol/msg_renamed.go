package protocol

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
)

// FeatureFormerKeys is the HELLO feature for the field Renamed of responses, and for the field
// ReuseKeys of PutSubjects and Rename.
const FeatureFormerKeys = "former_keys"

// FormerKeyTag is the kind of the tags that hold the former keys of a subject. A rename adds one.
const FormerKeyTag = tagkind.FormerKey

// Renamed says that a request has listed a subject by a former key. The subject's rows have its
// current key.
type Renamed struct {
	// From is the key that the request has listed.
	From string `wire:"from"`
	// To is the current key.
	To string `wire:"to"`
}

// FormerKeys returns the former keys of a subject, which may be nil.
func FormerKeys(s *Subject) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 0; s != nil && i < len(s.Tags); i++ {
			if tag := &s.Tags[i]; tag.Kind == FormerKeyTag && tag.Text != "" && !yield(tagkind.KeyOfText(tag.Text)) {
				return
			}
		}
	}
}

// ListFormerHolders returns the request for the subjects that have had a key. Unless a subject has
// the key now, it is a former key if the response lists exactly one subject.
func ListFormerHolders(key string) *ListSubjects {
	return &ListSubjects{Tags: []Tag{{Kind: FormerKeyTag, Text: tagkind.TextOfKey(key)}}, Limit: 2}
}

// AddsFormerKeys reports whether the update writes former keys and keeps the stored ones. An
// undated update does so unless it also has the tag FormerKeyTag with an empty text.
func (s *SubjectUpdate) AddsFormerKeys() bool {
	return s.Set&FieldTags != 0 && !s.Effective.Given && !slices.Contains(s.Tags, Tag{Kind: FormerKeyTag}) &&
		slices.ContainsFunc(s.Tags, func(tag Tag) bool { return tag.Kind == FormerKeyTag })
}

// ReplaceFormerKeys makes the former keys of the update, if it has any, the subject's whole list.
func (s *SubjectUpdate) ReplaceFormerKeys() {
	if s.AddsFormerKeys() {
		s.Tags = append(slices.Clip(s.Tags), Tag{Kind: FormerKeyTag})
	}
}

// FormerKeyWrite is the Detail of the bad request with which a node rejects a write under a former
// key. A FeedWrite is never rejected for this reason: it takes the key for a new subject.
const FormerKeyWrite = "former key"

// formerKeyMessage begins the message of an error with the Detail FormerKeyWrite. Gateways read the
// keys from the errors of all releases, so the text must not change.
const formerKeyMessage = "subject %q was renamed to %q"

// FormerKeyError returns the error that rejects a write under a former key. Its message ends with
// the remedy, which may be empty.
func FormerKeyError(r Renamed, remedy string) *Error {
	err := Errorf(CodeBadRequest, formerKeyMessage+", so use that key%s", r.From, r.To, remedy)
	err.Detail = FormerKeyWrite
	return err
}

// RenamedInError returns the keys that an error of FormerKeyError names, even if it was wrapped or
// has crossed the network. ok is false for any other error.
func RenamedInError(err error) (r Renamed, ok bool) {
	if !IsFormerKeyWrite(err) {
		return Renamed{}, false
	}
	message := err.Error()
	start := max(strings.Index(message, `subject "`), 0)
	if _, err := fmt.Sscanf(message[start:], formerKeyMessage, &r.From, &r.To); err != nil {
		return Renamed{}, false
	}
	return r, true
}

// IsFormerKeyWrite reports whether an error has the Detail FormerKeyWrite.
func IsFormerKeyWrite(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == CodeBadRequest && e.Detail == FormerKeyWrite
}

// SetRenamed sets r.Renamed to the entries of a list whose subjects have rows in the result.
func (r *Result) SetRenamed(list []Renamed) {
	r.Renamed = withRows(list, len(r.Subjects), func(i int) string {
		if len(r.short) == len(r.Subjects) && !r.short[i].IsLong() {
			return r.short[i].Key() // With EncodeOnly, the subject may be left out.
		}
		return r.Subjects[i].Key
	})
}

// SetRenamed sets s.Renamed to the entries of a list whose subjects have rows in the result.
func (s *ScreenResult) SetRenamed(list []Renamed) {
	s.Renamed = withRows(list, len(s.Rows), func(i int) string { return s.Rows[i].Subject })
}

// withRows returns a copy of the entries whose current key is that of a row, or nil.
func withRows(list []Renamed, rows int, keyOf func(row int) string) (kept []Renamed) {
	if len(list) == 0 {
		return nil
	}
	present := map[string]bool{}
	for row := range rows {
		present[keyOf(row)] = true
	}
	for _, entry := range list {
		if present[entry.To] {
			kept = append(kept, entry)
		}
	}
	return kept
}

// CurrentKey returns the key that the rows of a listed subject have, given the field Renamed of
// their result.
func CurrentKey(renamed []Renamed, listed string) string {
	if at := slices.IndexFunc(renamed, func(r Renamed) bool { return r.From == listed }); at >= 0 {
		return renamed[at].To
	}
	return listed
}

// These are the numbers of the fields of two responses, up to and including Renamed.
const (
	resultFields       = 14
	screenResultFields = 9
)

// ListsRenamed reports whether an encoded response of the operation has the field Renamed. That
// field may be empty if a later field follows it.
func (o Op) ListsRenamed(payload []byte) bool {
	switch {
	case len(payload) == 0:
		return false
	case responseGates[o].messageType == resultType:
		return payload[0] == markFixArray|resultFields
	}
	return responseGates[o].messageType == screenResultType && payload[0] >= markFixArray|screenResultFields
}

// appendRenamed appends the field "renamed" of a message, and tells w whether it is present.
func appendRenamed(dst []byte, w *fieldWriter, list []Renamed) []byte {
	dst = appendArray(dst, len(list))
	for _, entry := range list {
		var fields fieldWriter
		dst, fields = beginFields(dst)
		dst = appendString(dst, entry.From)
		fields.wrote(dst, entry.From != "")
		dst = appendString(dst, entry.To)
		fields.wrote(dst, entry.To != "")
		dst = fields.finish(dst)
	}
	w.wrote(dst, len(list) > 0)
	return dst
}

// renamed reads a list of renamed keys into new memory, so that callers may keep it.
func (c *cursor) renamed() []Renamed {
	list := resize([]Renamed(nil), c.array(maxList))
	for i := range list {
		c.field = "renamed"
		f := c.fields(2)
		if f.next(c, "renamed.from") {
			list[i].From = c.str()
		}
		if f.next(c, "renamed.to") {
			list[i].To = c.str()
		}
	}
	return list
}
