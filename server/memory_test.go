package server

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

func TestAMemoryLimitBoundsWritesButAdmitsThoseBesideAnImport(t *testing.T) {
	for _, c := range []struct {
		limit        int64
		queue, entry int
	}{{0, 0, 0}, {256 << 20, 32 << 20, 2 << 20}, {4 << 30, replica.DefaultQueueBytes, 0}} {
		o := Options{MemoryBytes: c.limit, ReplyBytes: -1, BlockBytes: -1}
		o.Store.CacheBytes, o.Store.MemTableBytes = 1<<20, 1<<20
		if _, err := o.budget(); err != nil {
			t.Fatal(err)
		}
		l := o.Log
		if l.QueueBytes != c.queue || l.EntryBytes != c.entry || (l.BurstBytes > 0) != (c.entry > 0) {
			t.Errorf("limit %d: a queue of %d, entries of %d and bursts of %d bytes", c.limit, l.QueueBytes, l.EntryBytes, l.BurstBytes)
		}
	}
}
