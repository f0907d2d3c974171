package record

import (
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Stored is the record of a feed; its Name is "" if there is none.
type Stored struct {
	protocol.Feed
	State   Cursor // Feed.Cursor, parsed
	Others  []protocol.Feed
	Cluster string // the ID of the one that has the record
	Now     int64  // by its clock
}

// admits returns why a feed with this table and slot cannot take the place of the stored one.
func (s *Stored) admits(table, slot string) error {
	for _, other := range s.Others {
		if table != "" && other.Table == table {
			return fault.Stopf("the feed %s already fills the table %s, and each would remove the other's reports; "+
				"choose another table, use that feed's name, or run kamaitachi feed drop %s", other.Name, table, shellword.Quote(other.Name))
		}
	}
	if s.Name == "" {
		return nil
	}
	const remedy = "choose another -name, or run kamaitachi feed drop"
	if s.Table != table {
		return fault.Stopf("the feed %s exists and fills %s; %s %s", s.Name, destinationName(s.Table), remedy, shellword.Quote(s.Name))
	}
	if old := s.Slot(); old != "" && old != slot && !s.State.Inherited(s.Cluster) {
		if slot == "" {
			return fault.Stopf("%s", MovesToPolling(s.Name))
		}
		return fault.Stopf("the feed %s exists and has the replication slot %s, which would be left behind; %s %s", s.Name, old, remedy, shellword.Quote(s.Name))
	}
	return nil
}

// MovesToPolling says what to do about a feed that has a slot in its record, and is set to poll.
func MovesToPolling(name string) string {
	return "the feed " + name + " moves from replication to polling; run kamaitachi feed drop " + shellword.Quote(name) +
		", which keeps its data and lets it start as a polled feed, and start the feeder if it has exited"
}

// Slot returns the replication slot of the stored feed; "" if it has none.
func (s *Stored) Slot() string {
	if d, err := ParseDefinition(s.Source); err == nil {
		return d.Slot
	}
	return ""
}

func destinationName(table string) string {
	if table == "" {
		return "the attributes of subjects"
	}
	return "the table " + table
}
