package replication

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/policy"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var notSlotText = regexp.MustCompile(`[^a-z0-9]+`)

// slotName returns the default name of a feed's slot and publication. Clusters must not share a
// slot: each change would reach only one of them.
func slotName(feed, database, cluster string) string {
	sum := sha256.Sum256([]byte(cluster))
	return fmt.Sprintf("%s%x", slotPrefix(feed, database), sum[:6])
}

// slotPrefix returns the part of slotName that all clusters share. The checksum separates similar
// names, and the databases of one server, which share the namespace of slots.
func slotPrefix(feed, database string) string {
	text := notSlotText.ReplaceAllString(strings.ToLower(feed), "_")
	return fmt.Sprintf("kamaitachi_%.30s_%08x_", text, crc32.ChecksumIEEE([]byte(database+"\x00"+feed)))
}

// slot is the state of a replication slot.
type slot struct {
	exists, lost bool
	failover     bool // standbys keep it
	confirmed    pglogrepl.LSN
	bytes        int64 // of log that it retains
}

const slotQuery = `
SELECT coalesce(database = current_database() AND plugin = 'pgoutput', false), wal_status = 'lost',
  coalesce(confirmed_flush_lsn, '0/0'), coalesce(greatest(pg_current_wal_lsn() - restart_lsn, 0), 0), to_jsonb(s)->>'failover'
FROM pg_replication_slots s WHERE slot_name = $1`

func (c *control) readSlot(ctx context.Context, name string) (s slot, err error) {
	rows, err := c.query(ctx, slotQuery, name)
	if err != nil || len(rows) == 0 {
		return s, err
	}
	row := rows[0]
	if row[0] != "t" {
		return s, fault.Stopf("the replication slot %s belongs to another database or program; choose another -slot", name)
	}
	s.exists, s.lost, s.failover = true, row[1] == "t", row[4] == "true"
	if s.confirmed, err = pglogrepl.ParseLSN(row[2]); err == nil {
		s.bytes, err = strconv.ParseInt(row[3], 10, 64)
	}
	return s, err
}

// gap returns why the slot cannot continue from a position; "" if it can. PostgreSQL itself would
// skip the missing changes without an error.
func (s *slot) gap(position pglogrepl.LSN) string {
	switch {
	case !s.exists:
		return "the replication slot is gone"
	case s.lost:
		return "the source has invalidated the replication slot (max_slot_wal_keep_size)"
	case s.confirmed > position:
		return "the replication slot is ahead of the table, as after a restore"
	}
	return ""
}

// releaseWait is how long a slot may stay in use after its connection has closed.
const releaseWait = 3 * time.Second

// dropSlot drops a slot, if it exists.
func (c *control) dropSlot(ctx context.Context, name string) error {
	if s, err := c.readSlot(ctx, name); err != nil || !s.exists {
		return err
	}
	for began := time.Now(); ; {
		_, err := c.query(ctx, "SELECT pg_drop_replication_slot($1)", name)
		if hasState(err, undefinedObject) {
			return nil
		}
		if !hasState(err, objectInUse) || time.Since(began) > releaseWait || pause.For(ctx, 50*time.Millisecond) != nil {
			return err
		}
	}
}

// ErrRunning means that a feed cannot be dropped because its feeder holds the slot.
var ErrRunning = errors.New("the feed is running; stop its feeder first")

// Dropped is the outcome of Drop.
type Dropped struct {
	Slot     string  // "" = this cluster had none
	Warnings []error // about what stays at the source
}

// Drop drops the slot and the publication that a cluster has for a feed. If the feed came
// from another cluster's backup, the slot that its definition names stays. A publication that
// belongs to another user is only a warning, because it retains no log.
func Drop(ctx context.Context, stored *protocol.Feed, d *record.Definition, cluster string) (done Dropped, err error) {
	if !record.ValidSlot(d.Slot) {
		return done, record.ErrDefinition
	}
	c, err := connectControl(ctx, d.Database)
	if err != nil {
		return done, err
	}
	defer c.close()
	name := d.Slot
	if at := (record.Cursor{}); json.Unmarshal([]byte(stored.Cursor), &at) == nil && at.Inherited(cluster) {
		rows, err := c.query(ctx, "SELECT current_database()")
		if err != nil {
			return done, err
		}
		name = slotName(policy.For(d.Source, stored.Name).SlotOwner, rows[0][0], cluster) // the cluster may have had it before the restore
		done.Warnings = append(done.Warnings, record.ForeignSlot(d.Slot))
	}
	if s, err := c.readSlot(ctx, name); err != nil {
		return done, err
	} else if s.exists {
		done.Slot = name
	}
	if err := c.dropSlot(ctx, name); hasState(err, objectInUse) {
		return done, ErrRunning
	} else if err != nil {
		return done, err
	}
	statement := `DROP PUBLICATION IF EXISTS "` + name + `"`
	if _, err = c.query(ctx, statement); hasState(err, insufficientPrivilege) {
		done.Warnings, err = append(done.Warnings, fmt.Errorf("%w; as its owner, run: %s", err, statement)), nil
	}
	return done, err
}
