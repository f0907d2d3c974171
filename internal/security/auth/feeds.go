package auth

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/security/tableaccess"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Hidden replaces a text of a feed that the user may not see.
const Hidden = "(hidden)"

// HideFeeds removes from a list what the user may not see. A source and an error can quote rows, so
// they require read access to the feed's table; a cursor requires read or write access. A feed of
// attributes belongs to all tables. catalog resolves the tables that the user has by number. A nil
// user sees everything.
func (u *User) HideFeeds(ctx context.Context, l *protocol.FeedList, catalog func(context.Context, *protocol.Catalog) error) error {
	if u == nil {
		return nil
	}
	var c protocol.Catalog
	if len(u.Tables) > 0 {
		if err := catalog(ctx, &c); err != nil {
			return err
		}
	}
	hide := func(text *string) {
		if *text != "" {
			*text = Hidden
		}
	}
	l.Feeds = slices.Clone(l.Feeds) // a backend may share its own
	for i := range l.Feeds {
		f := &l.Feeds[i]
		roles := u.Roles
		if len(u.Tables) > 0 && (f.Table == "" || !tableaccess.Permits(c.Tables, u.Tables, f.Table)) {
			roles = 0
		}
		if roles&(protocol.RoleRead|protocol.RolePeer) == 0 {
			hide(&f.Source)
			hide(&f.LastError)
		}
		if roles&(protocol.RoleRead|protocol.RolePeer|protocol.RoleWrite) == 0 {
			hide(&f.Cursor)
		}
	}
	l.Delays = slices.Clone(l.Delays)
	for i := range l.Delays {
		if d := &l.Delays[i]; len(u.Tables) > 0 && !tableaccess.Permits(c.Tables, u.Tables, d.Table) {
			hide(&d.Stale.Message) // it may have the date of a report
		}
	}
	return nil
}
