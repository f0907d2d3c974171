package feedstate

import (
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// CheckUnowned returns a bad request that names the feed of a table, or nil if it has none.
func CheckUnowned(feeds []protocol.Feed, table string) error {
	for i := range feeds {
		if f := &feeds[i]; f.Table == table && table != "" {
			return protocol.Errorf(protocol.CodeBadRequest, "table %q belongs to the feed %q, which keeps it equal to its source; change the source, "+
				"write into another table, or stop the feed and run kamaitachi feed drop %s", table, f.Name, shellword.Quote(f.Name))
		}
	}
	return nil
}
