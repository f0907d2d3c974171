package write

import (
	"github.com/kamaitachi/kamaitachi/internal/base/subjectlimit"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// checkAttributeLimits rejects a subject that the store cannot hold. Applying it would fail the
// commit, and stop every node.
func checkAttributeLimits(s *protocol.Subject, versions []protocol.SubjectVersion) error {
	topics, tags := len(s.Topics), len(s.Tags)
	for i := range versions {
		topics, tags = max(topics, len(versions[i].Topics)), max(tags, len(versions[i].Tags))
	}
	switch {
	case topics > protocol.MaxTopics:
		return validate.BadRequest("subject %q would have %d topics, at most %d are allowed", s.Key, topics, protocol.MaxTopics)
	case tags > protocol.MaxTags:
		return validate.BadRequest("subject %q would have %d tags, at most %d are allowed", s.Key, tags, protocol.MaxTags)
	case len(versions) > protocol.MaxVersions:
		return subjectFull(subjectlimit.Versions, "subject %q would have %d dated versions, at most %d are allowed", s.Key, len(versions), protocol.MaxVersions)
	}
	return nil
}

// checkTags rejects a write after which a subject would have too many tags: those of other kinds
// add up over several updates.
func checkTags(rt *model.Root, p *protocol.PutSubjects, strict bool) error {
	bounds := map[string]int{}
	for i := range p.Subjects {
		u := &p.Subjects[i]
		if u.Set&protocol.FieldTags == 0 {
			continue
		}
		bound, ok := bounds[u.Key]
		if !ok {
			bound = rt.MaxTags(u.Key)
		}
		bounds[u.Key] = bound + len(u.Tags)
	}
	// Only subjects that may exceed the limit are worth applying the updates to a copy.
	type attributes struct {
		initial  protocol.Subject
		versions []protocol.SubjectVersion
	}
	states := map[string]attributes{}
	for i := range p.Subjects {
		u := &p.Subjects[i]
		if bounds[u.Key] <= protocol.MaxTags {
			continue
		}
		t, ok := states[u.Key]
		if !ok {
			t.initial = protocol.NewSubject(u.Key)
			if n, ok := rt.Find(u.Key); ok {
				initial, versions := rt.Attributes(n)
				t = attributes{*initial, versions}
			}
		}
		s, versions := t.initial, t.versions
		if u.Effective.Given {
			versions = withUpdate(versions, *u, p.DatedFields())
		} else {
			s = applyUpdate(s, *u, strict)
		}
		if err := checkAttributeLimits(&s, versions); err != nil {
			return err
		}
		states[u.Key] = attributes{s, versions}
	}
	return nil
}

// settleRows counts the reports of long series exactly before an entry is applied. checkRoom counts
// replaced reports too, and must not count those of earlier entries: how many entries share a
// commit differs between nodes, and all must reach the same outcome.
func (d *draft) settleRows(entry *protocol.Entry) {
	incoming := 0
	for _, w := range entry.Writes {
		if w.Put != nil {
			incoming += len(w.Put.Reports)
		}
		if w.Feed != nil {
			incoming += len(w.Feed.Put.Reports)
		}
	}
	if incoming == 0 || d.longest+incoming <= protocol.MaxSubjectRows {
		return
	}
	for slot, edit := range d.tables {
		for n, s := range edit.series {
			if len(s.edits) == s.settled || s.rows()+incoming <= protocol.MaxSubjectRows {
				continue
			}
			now, err := d.seriesNow(slot, n)
			if err != nil {
				d.fault = err
				return
			}
			s.settled, s.replaced = len(s.edits), s.rows()-now.Len()
		}
	}
}

// checkVersions returns an error if a write could give a subject too many versions.
func checkVersions(rt *model.Root, p *protocol.PutSubjects) error {
	var dated map[string]int
	for i := range p.Subjects {
		u := &p.Subjects[i]
		if !u.Effective.Given || u.Set&p.DatedFields() == 0 {
			continue
		}
		if dated == nil {
			dated = map[string]int{}
		}
		if _, counted := dated[u.Key]; !counted {
			if n, ok := rt.Find(u.Key); ok {
				if t := rt.TimelineOf(n); t != nil {
					dated[u.Key] = len(t.Versions())
				}
			}
		}
		if dated[u.Key]++; dated[u.Key] > protocol.MaxVersions {
			return subjectFull(subjectlimit.Versions, "subject %q would have more than %d dated versions", u.Key, protocol.MaxVersions)
		}
	}
	return nil
}

// subjectFull returns a rejection with a detail of package subjectlimit.
func subjectFull(detail, format string, args ...any) error {
	err := protocol.Errorf(protocol.CodeBadRequest, format, args...)
	err.Detail = detail
	return err
}
