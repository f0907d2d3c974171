// Package follow is the seam between a group of feeds and the two methods of following a source,
// polling and replication.
package follow

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// Method follows the rows of some feeds in one database.
type Method interface {
	// Check returns why the feeds cannot be followed, and changes nothing.
	Check(context.Context) error
	// Follow runs one session of each feed, until an error of all. It checks the database, joins
	// the feeds, and then does its work within Group.Supervise.
	Follow(context.Context, Group) error
}

// Group owns the claims, the heartbeats and the goroutines of one call of Follow.
type Group interface {
	// Join claims the feeds, including those that have failed, and may set their Err.
	Join(context.Context, []*pipeline.Session) error
	// Supervise runs the work, with heartbeats. It returns the first error of the work or
	// of the background, after both have ended.
	Supervise(ctx context.Context, work func(context.Context) error) error
	// Keep follows a feed in the background of Supervise. If only that feed fails, it reports
	// the error, and makes a new attempt unless that would endanger stored data.
	Keep(ctx context.Context, s *pipeline.Session, attempt func(context.Context) error)
	// Rejoin prepares a session for a new attempt with a plan.
	Rejoin(context.Context, *pipeline.Session, *pipeline.Plan) error
	// Go runs a task in the background of Supervise. Its error ends the work.
	Go(task func() error)
	// Every is Go for a task that is repeated until the context ends.
	Every(ctx context.Context, interval time.Duration, task func(context.Context) error)

	// Standbys returns how often this feeder has stood by, or has lost the source.
	Standbys() int
}
