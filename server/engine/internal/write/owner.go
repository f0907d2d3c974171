package write

import (
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// checkOwner rejects a strict write that brings reports, or another feed, to the table of a feed.
// Deletes stay allowed, since they name what they destroy. A feed that has a record may always
// write, because an earlier release let several feeds claim one table.
func checkOwner(rt *model.Root, w *protocol.Write) error {
	p := PutOf(w)
	if !w.Strict() || p == nil || len(rt.Feeds()) == 0 {
		return nil
	}
	table := p.Table
	switch {
	case w.Feed != nil && w.Feed.Name != "":
		if _, exists := rt.Feed(w.Feed.Name); exists || w.Feed.Expected != "" || w.Feed.Drop {
			return nil // checkCursor decides.
		}
	case len(p.Reports) == 0:
		return nil
	case table == "":
		table = tableRef(1)
	}
	return feedstate.CheckUnowned(rt.Feeds(), feedTable(rt, table))
}
