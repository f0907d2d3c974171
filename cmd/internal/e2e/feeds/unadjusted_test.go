//go:build unix

package feeds_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The files of release 0.7.0 name the kinds that their query does not know in a column of text.
func TestStopOnMarksAnActionAndStopsNothing(t *testing.T) {
	w := postgres(t, ledSchema)
	f, _ := w.followLeaders("", "query = SELECT subject, day, split, kind FROM action\npoll = 1h\nskip-empty = true\nstop-on = kind")
	w.run(0, words("catalog library returns -apply"))
	w.db.Exec("BEGIN; INSERT INTO action VALUES ('a', current_date - 1, NULL, 'kind scrip');" +
		"INSERT INTO bar VALUES ('a', current_date - 1, 50); UPDATE quote SET price = 50, quoted_at = now(); COMMIT")
	const returns = "VALUES ('a', 'a', 50, %d), ('b', 'b', 50, -0.5)"
	w.screenEquals(fmt.Sprintf(returns, 9), "bar", "close, change = coalesce(return_1d, 9)")
	f.says("no split ratio describes these corporate actions: a on ")
	w.shows("action", protocol.FeedOK)
	w.run(0, words("check -table action -rules unadjusted-action"), "a on ")

	w.db.Exec("UPDATE action SET split = 2, kind = NULL; INSERT INTO bar VALUES ('b', current_date - 9, 100)")
	w.screenEquals(fmt.Sprintf(returns, 0), "bar", "close, change = coalesce(return_1d, 9)")
}
