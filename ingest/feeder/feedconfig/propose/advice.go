package propose

import (
	"cmp"
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/sqlsource"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

const (
	slotPrefix   = "kamaitachi_"
	pollInterval = "30s"
)

// parts returns the section, and that of its quotes.
func (s *section) parts() []*section {
	if s.quotes != nil {
		return []*section{s, s.quotes}
	}
	return []*section{s}
}

func (s *section) replicates() bool { return s.enabled() && !s.polled && s.isPlain() }

func (s *section) pollBecause(obstacle string) {
	if obstacle != "" && !s.polled {
		s.polled = true
		s.check("this feed is polled: %s", obstacle)
		s.set("poll", pollInterval, "")
	}
}

// obstacle returns what the schema says against replicating the section's table, or "".
func (s *section) obstacle() string {
	t := s.table()
	if t.RowSecurity {
		return "row security applies to " + t.Name + ", so only the rows that the user sees are fed. Replication needs BYPASSRLS."
	}
	if q := s.quotes; q != nil && (!q.isPlain() || !q.q.IsUnique(q.identity)) {
		return "its quotes need a query, or lack a unique index on their subject."
	}
	if c := t.Find(func(c *schema.Column) bool { return c.Generated && s.selects(s.q.Base.Column(c)) }); c != nil {
		return "the generated column " + c.Name + " is not replicated. To replicate the rest, ignore it and use a formula."
	}
	return ""
}

// advise returns what replication needs. It makes a section poll if its table has an obstacle.
func advise(ctx context.Context, db *sqldb.Database, sections []*section) (*replication.Advice, error) {
	advice := &replication.Advice{}
	for {
		identities := map[string][]string{}
		for _, s := range sections {
			for _, part := range s.parts() {
				if s.replicates() {
					s.pollBecause(cmp.Or(part.obstacle(), advice.Obstacles[part.table().Name]))
				}
			}
			for _, part := range s.parts() {
				for _, e := range part.identity {
					if name := part.table().Name; s.replicates() && !slices.Contains(identities[name], e.Column.Name) {
						identities[name] = append(identities[name], e.Column.Name)
					}
				}
			}
		}
		if len(identities) == 0 {
			return &replication.Advice{}, nil
		}
		var err error
		if advice, err = replication.Advise(ctx, db, identities, slotPrefix+sourceName(db)); err != nil || len(advice.Obstacles) == 0 {
			return advice, err
		}
	}
}

// adviseOnReplica adds the grant without which the feeds of a read replica would be delayed.
func adviseOnReplica(ctx context.Context, db *sqldb.Database, advice *replication.Advice) error {
	replica, err := sqlsource.New(db).Replica(ctx)
	if err == nil && replica != nil && replica.Grant != "" {
		advice.Statements = append(advice.Statements, oneLine(replica.Grant)+" -- on the primary")
	}
	return err
}
