package members

import (
	"context"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Owner is a source of the attributes of subjects. It replaces the values for which its rows have
// other values, but resets only what it has claimed. A membership has the days that any owner gives
// it.
type Owner struct {
	Name   string
	Others []string               // the owners whose claims count
	Mapped protocol.SubjectUpdate // the attributes that rows can set, and Effective if they are versions
	// Links says that the rows are memberships. The topics and tags that they name then have no
	// members without a claim, as after an import with Mirror and Replace.
	Links bool
	// WasAlone says that the owner has written subjects without claims until now. It then takes the
	// unclaimed values of the subjects that have rows, or a tag of the kind IDKind, for its own.
	WasAlone bool
	IDKind   string
	// Linked and Versioned report whether any owner fills a canonical column with memberships, and
	// with dated versions.
	Linked, Versioned func(column string) bool

	Subjects   importer.Lister
	MaxRequest int // bytes of the updates of one write
}

// Difference is how the stored subjects differ from the rows of an owner.
type Difference struct {
	Stored    int              // subjects that have rows or lose something
	Changed   []string         // subjects that differ from their rows
	Cleared   []string         // subjects without rows that lose something
	Deprived  []string         // subjects that lose memberships or versions which the owner has not given
	Contested Count            // subjects that keep another owner's value
	Rejected  map[string]error // subjects that stay as they are, because they would exceed a limit
	// Writes remove the differences, and update the claims. Each is one request.
	Writes [][]protocol.SubjectUpdate

	bytes int // of the last write
}

// Compare compares the subjects with their rows, which are those of Merge unless they are links.
// With all, the rows are the whole source. Otherwise only the subjects in the map are compared.
func (o *Owner) Compare(ctx context.Context, rows map[string][]Row, all bool) (*Difference, error) {
	d, unknown, named := &Difference{Rejected: map[string]error{}}, maps.Clone(rows), o.namedGroups(rows)
	compare := func(s *protocol.Subject, versions []protocol.SubjectVersion) {
		delete(unknown, s.Key)
		d.add(newShare(o, s, versions, rows[s.Key], named), true)
	}
	var err error
	if q := (protocol.ListSubjects{At: protocol.At(protocol.MinTime), History: true}); all {
		err = o.Subjects.Each(ctx, q, compare)
	} else {
		err = o.Subjects.EachOf(ctx, q, slices.Sorted(maps.Keys(rows)), compare)
	}
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(unknown)) {
		if len(rows[key]) > 0 {
			d.add(newShare(o, new(protocol.NewSubject(key)), nil, rows[key], named), false)
		}
	}
	return d, nil
}

// namedGroups returns the topics and tags that links name.
func (o *Owner) namedGroups(rows map[string][]Row) storedGroups {
	named := storedGroups{}
	for _, own := range rows {
		for i := 0; i < len(own) && o.Links; i++ {
			named.addLists(own[i].Topics, own[i].Tags)
		}
	}
	return named
}

// add adds the difference of one subject.
func (d *Difference) add(s *share, exists bool) {
	key, listed := s.subject.Key, len(s.rows) > 0
	differs := s.apply() || !exists
	writes, err := s.writes(exists)
	switch {
	case err != nil:
		d.Rejected[key] = err
		return
	case differs && listed:
		d.Changed = append(d.Changed, key)
	case differs:
		d.Cleared = append(d.Cleared, key)
	}
	if exists && (listed || differs) {
		d.Stored++
	}
	if s.deprived {
		d.Deprived = append(d.Deprived, key)
	}
	if s.contested {
		d.Contested.add(key, group{})
	}
	for i, w := range writes {
		last := len(d.Writes) - 1
		if i > 0 || last < 0 || d.bytes+w.bytes > s.owner.MaxRequest || len(d.Writes[last]) >= importer.DefaultBatchRows {
			d.Writes, d.bytes = append(d.Writes, nil), 0
			last++
		}
		d.Writes[last] = append(d.Writes[last], w.updates...)
		d.bytes += w.bytes
	}
}
