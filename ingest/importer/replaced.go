package importer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// subjectDay names the initial attributes of a subject, or one of its dated versions.
type subjectDay struct {
	subject string
	day     int64
}

// replacedTags finds the tags of a file that its other rows replace or hide.
type replacedTags struct {
	tags            map[subjectDay][]protocol.Tag
	inFile, dropped findings
}

// findings has a tag for each subject that a warning counts.
type findings map[string]string

// warning formats the number of subjects, and the item and key of the first; "" = there are none.
func (f findings) warning(format string) string {
	if len(f) == 0 {
		return ""
	}
	first := slices.Min(slices.Collect(maps.Keys(f)))
	return fmt.Sprintf(format, len(f), f[first], first)
}

func newReplacedTags() replacedTags {
	return replacedTags{tags: map[subjectDay][]protocol.Tag{}, inFile: findings{}, dropped: findings{}}
}

// add takes the attributes of a row before they are written. It keeps their strings and lists.
func (r *replacedTags) add(u *protocol.SubjectUpdate) {
	if u.Set&protocol.FieldTags == 0 {
		return
	}
	place, tags := subjectDay{u.Key, dayOf(u.Effective)}, slices.Clip(u.Tags)
	for _, tag := range r.tags[place] {
		if !hasKind(u.Tags, tag.Kind) || tag.Kind == protocol.FormerKeyTag && u.AddsFormerKeys() && !slices.Contains(u.Tags, tag) {
			tags = append(tags, tag)
		} else if tag.Text != "" && !slices.Contains(u.Tags, tag) {
			r.inFile[u.Key] = tag.Text
		}
	}
	r.tags[place] = tags
}

// warnings returns a text or "" for each kind of warning, about the rows so far.
func (r *replacedTags) warnings() []string {
	return []string{
		r.inFile.warning("rows of %d subjects replace each other's tags, such as %q of %s, and the last row wins; kamaitachi " +
			"import -members takes one row for each, or separate them with ; in one cell, or date the rows in a column effective"),
		r.dropped.warning("rows of one report differ in the tags of %d subjects, and only the first row counts, so %q of %s " +
			"is ignored; kamaitachi import -members takes one row for each, or separate them with ; in the first row"),
	}
}
