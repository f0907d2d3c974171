package replication

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

func TestDefaultSlotNamesAreValidAndDistinct(t *testing.T) {
	seen := map[string]bool{}
	for _, feed := range []string{"a.b", "a_b", "A.B", "财务", "价格", strings.Repeat("x", 255)} {
		for _, database := range []string{"one", "two"} {
			for _, cluster := range []string{"01", "02"} {
				name := slotName(feed, database, cluster)
				if !record.ValidSlot(name) || seen[name] {
					t.Errorf("%q in %s for %s: %s", feed, database, cluster, name)
				}
				seen[name] = true
			}
		}
	}
}
