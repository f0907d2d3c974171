package replication

import (
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

var errRewound = fmt.Errorf("%w: the source went back in time, as after a restore or a failover", fault.ErrRestart)

// history checks that the source still has the past that a table was fed from.
//
// A slot is behind the cursor after any crash, and also after a restore of the source's disk, which
// then reuses positions for other transactions. So a stream starts at the slot. It must repeat the
// last transaction that the table got, and have no further one before the table's position. The
// slot is never confirmed beyond what has been checked.
type history struct {
	position pglogrepl.LSN // the table has all transactions that committed before it
	last     record.Commit // zero = unknown, in a cursor of an earlier release
	awaited  bool          // last has yet to be repeated
}

// admit checks a transaction that changes the table, and reports whether the table lacks it.
func (h *history) admit(c record.Commit) (isNew bool, err error) {
	if c == h.last {
		h.awaited = false
	} else if h.last.LSN != 0 && c.LSN >= h.last.LSN && (h.awaited || c.LSN < h.position) {
		return false, errRewound
	}
	return c.LSN >= h.position, nil
}

// reach checks that the stream has sent everything before a position.
func (h *history) reach(position pglogrepl.LSN) error {
	if h.awaited && position > h.last.LSN {
		return errRewound
	}
	return nil
}
