package pipeline

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A row whose new column is NULL gives the same record as before the column existed. So if that
// holds for all rows, the table is already what a copy would make of it, and the feed keeps its
// position. The cursor describes the earlier columns until a query has proved that.

// maxAddedRun limits the search for adjacent new columns that do not create indicators.
const maxAddedRun = 16

// Addition is the columns that a plan uses in addition to those of the cursor.
type Addition struct {
	Before *Plan // has the same Fields as the plan, but ignores the new columns
	Fields []int
}

// Names returns the names of the new columns at the source.
func (a *Addition) Names() []string { return a.Before.Names(a.Fields) }

// FindAddition returns the columns that a plan adds to those of the cursor. It returns nil if there
// are none, or if they would change the table even without values. The caller must still check that
// the cursor fits Addition.Before.
func (s *Session) FindAddition(p *Plan) *Addition {
	a := &Addition{Fields: p.addedTo(s.Cursor.Columns)}
	if len(a.Fields) == 0 || s.Feed.Members { // an empty column of a link table may change how all rows are read
		return nil
	}
	var ignored []string
	for i, c := range p.Fields {
		if p.names[i] == dataset.Unused || slices.Contains(a.Fields, i) {
			ignored = append(ignored, s.Feed.Mapper.ReadAs(c.Name))
		}
	}
	a.Before, _ = s.Feed.Mapper.planWithout(p.table, p.Fields, ignored) // it fails if the mapping needs a new column
	if a.Before == nil || a.Before.HasReports() != p.HasReports() || !slices.Equal(a.Before.subject, p.subject) {
		return nil
	}
	if a.Before.HasReports() && s.Feed.DatedBy == "" {
		s.Feed.Mapper.guardRatios(a.Before, p.marker.splits)
	}
	if !slices.Equal(a.Before.Key, p.Key) && s.Cursor.Skipped > 0 { // bad and repeated rows are known by their identity
		return nil
	}
	if a.Before.Attributes().Effective.Given != p.Attributes().Effective.Given { // dated versions replace the initial values
		return nil
	}
	return a
}

// addedTo returns the used fields without which a plan has a digest; nil if it finds none. A
// cursor has no room for the names of its columns. So this tries the fields that create indicators,
// together with each run of adjacent fields.
func (p *Plan) addedTo(digest string) []int {
	if digest == "" || digest == p.digest() {
		return nil
	}
	var creating, others []int
	for _, i := range p.Mapped {
		if slices.Contains(p.Created(), p.names[i]) {
			creating = append(creating, i)
		} else {
			others = append(others, i)
		}
	}
	if Digest(p.Names(others)) == digest {
		return creating
	}
	names := p.Names(others)
	for end := len(others); end > 0; end-- {
		for start := end - 1; start >= 0 && (end-start <= maxAddedRun || end == len(others)); start-- {
			if Digest(slices.Concat(names[:start], names[end:])) == digest {
				return slices.Concat(creating, others[start:end])
			}
		}
	}
	return nil
}

// Widen creates the indicators of a plan's new columns, and returns the plan for the table that has
// them. Reports may then be written with that plan.
func (s *Session) Widen(ctx context.Context, p *Plan) (*Plan, error) {
	if err := s.createIndicators(ctx, p, p.Created()); err != nil {
		return nil, s.Feed.Mapper.withoutMarker(p, err)
	}
	wide, err := s.Feed.Mapper.NewPlan(ctx, p.Fields)
	if err != nil {
		return nil, err
	}
	if s.Feed.ID == "" {
		return wide, nil
	}
	return wide, s.storeProfile(ctx)
}

// Postpone makes the cursor describe the columns from before an addition, as it must until Adopt.
func (s *Session) Postpone(a *Addition) { s.Feed.Mapper.note(&s.Cursor, a.Before) }

// HasValues asks the source whether any row has a value in a new column.
func (f *Feed) HasValues(ctx context.Context, a *Addition) (bool, error) {
	rows, err := f.Origin.CountFilled(ctx, f.Relation(), source.Filled{Columns: a.Names(), AnyRow: true, Unfiltered: f.Slot != ""})
	return rows > 0, err
}

// Adopt stores that the table is complete for a plan whose new columns have had no values. setup is
// the plan's fingerprint.
func (s *Session) Adopt(ctx context.Context, p *Plan, a *Addition, setup string) error {
	next := s.Cursor
	s.Feed.Mapper.note(&next, p)
	next.Setup = setup
	if err := s.Advance(ctx, &protocol.FeedWrite{}, next); err != nil {
		return err
	}
	s.Feed.Log.Info("following new columns, which are NULL in all rows", "columns", a.Names())
	return nil
}
