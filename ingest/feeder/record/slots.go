package record

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/policy"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const maxSlotName = 63

var slotPattern = regexp.MustCompile(`^[a-z0-9_]{1,` + strconv.Itoa(maxSlotName) + `}$`)

// ValidSlot reports whether PostgreSQL accepts a name for a slot. Such a name is safe in SQL.
func ValidSlot(name string) bool { return slotPattern.MatchString(name) }

// ForeignSlot says what to do about the slot of another cluster.
func ForeignSlot(name string) error {
	if !ValidSlot(name) { // it is about to be shown as SQL
		return ErrDefinition
	}
	return fmt.Errorf("the replication slot %s belongs to another cluster; if that no longer exists, run: "+
		"SELECT pg_drop_replication_slot('%[1]s'); DROP PUBLICATION %[1]s", name)
}

// SharingSlot returns the feeds of a configuration file that have the slot of a definition.
func SharingSlot(feeds []protocol.Feed, d *Definition) []protocol.Feed {
	return slices.DeleteFunc(slices.Clone(feeds), func(f protocol.Feed) bool {
		other, err := ParseDefinition(f.Source)
		return err != nil || !policy.For(other.Source, f.Name).SharesSlot || other.Source != d.Source || other.Slot != d.Slot
	})
}

// HasUsedSlot reports whether this feed, or another feed of its source, has completed a copy with
// the slot of a definition in this cluster.
func (s *Stored) HasUsedSlot(d *Definition) bool {
	feeds := SharingSlot(s.Others, d)
	if s.Slot() == d.Slot {
		feeds = append(feeds, s.Feed)
	}
	return slices.ContainsFunc(feeds, func(f protocol.Feed) bool {
		var c Cursor
		return json.Unmarshal([]byte(f.Cursor), &c) == nil && c.Compared != 0 && !c.Inherited(s.Cluster)
	})
}
