package jetstream

import (
	"context"
	"fmt"
	"strings"

	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	safeReplicas = 3
	// safeRecord is the size of the largest entries of the built-in log.
	safeRecord = 4 << 20
	// headerRoom is reserved for the NATS headers, which count towards the limits.
	headerRoom = 512
)

// Check implements stream.Driver. If there is no stream, it checks the one that Begin would create.
func (d *Driver) Check(ctx context.Context) (maxRecord int, err error) {
	api, err := d.connect()
	if err != nil {
		return 0, err
	}
	config := d.newConfig()
	s, missing := d.describe(ctx)
	if missing == nil {
		config = s.CachedInfo().Config
	} else if !isMissing(missing) {
		return 0, missing
	}
	if found := d.discards(&config); len(found) > 0 {
		return 0, fmt.Errorf("%w: %s; correct them with `nats stream edit`, or let the first node create the stream", stream.ErrUnsafe,
			strings.Join(found, ", "))
	}
	payload, version := int(api.Conn().MaxPayload()), api.Conn().ConnectedServerVersion()
	if version == "" {
		return 0, d.explain(errDisconnected)
	}
	found := strings.Join(risks(&config, payload, version), ", ")
	if found != "" && !d.o.AllowUnsafe {
		return 0, fmt.Errorf("%w: %s; correct them or, for a trial, set jetstream.allow_unsafe = true", stream.ErrUnsafe, found)
	}
	d.update(func(v *view) { v.risks, v.warnings = found, strings.Join(d.warnings(&config), ", ") })
	if d.o.MaxBytes > 0 { // trimming leaves the last record, and the next must fit beside it
		payload = int(min(int64(payload), d.o.MaxBytes/2))
	}
	if config.MaxMsgSize > 0 {
		payload = min(payload, int(config.MaxMsgSize))
	}
	return payload - headerRoom, missing
}

// finding is a setting that may be wrong.
type finding struct {
	holds bool
	text  string
}

func holding(all ...finding) (texts []string) {
	for _, f := range all {
		if f.holds {
			texts = append(texts, f.text)
		}
	}
	return texts
}

// discards returns the settings that break the log even if no server fails.
func (d *Driver) discards(c *js.StreamConfig) []string {
	old := c.Discard == js.DiscardOld
	return holding(
		finding{c.Retention != js.LimitsPolicy, fmt.Sprintf("retention %s removes records (expected Limits)", c.Retention)},
		finding{c.MaxAge > 0, fmt.Sprintf("max_age %v removes records", c.MaxAge)},
		finding{old && c.MaxMsgs > 0, "max_msgs with discard old removes records"},
		finding{old && c.MaxBytes > 0, "max_bytes with discard old removes records"},
		finding{c.MaxMsgsPerSubject > 0, "max_msgs_per_subject removes records"},
		finding{c.AllowRollup, "allow_rollup_hdrs lets a message remove records"},
		finding{c.NoAck, "no_ack hides whether a record is stored"},
		finding{c.Sealed, "the stream is sealed"},
		finding{len(c.Subjects) > 1 || len(c.Sources) > 0, "other subjects or sources add foreign records"},
		finding{c.Duplicates < 2*d.o.Timeout, fmt.Sprintf("duplicate_window %v lets a retry store a record twice (expected at least %v)",
			c.Duplicates, 2*d.o.Timeout)},
	)
}

// warnings returns the settings under which a full stream does not recover by itself.
func (d *Driver) warnings(c *js.StreamConfig) []string {
	return holding(
		finding{c.DenyPurge, "deny_purge prevents trimming (move to a stream without it)"},
		finding{c.Replicas > 1 && c.MaxBytes <= 0 && d.o.MaxBytes == 0,
			"without max_bytes it loses its leader when the servers reach max_file_store (set jetstream.max_bytes below that)"},
	)
}

// risks returns the settings that a trial may have.
func risks(c *js.StreamConfig, maxPayload int, version string) []string {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // an unknown version counts as old
	return holding(
		finding{c.Replicas < safeReplicas, fmt.Sprintf("replicas is %d (expected at least %d)", c.Replicas, safeReplicas)},
		finding{c.Storage != js.FileStorage, "storage is memory (expected file)"},
		finding{c.PersistMode != js.DefaultPersistMode, "persist_mode async acknowledges records before they are written"},
		finding{maxPayload < safeRecord, fmt.Sprintf("max_payload of the server is %d bytes (expected 8MB)", maxPayload)},
		finding{c.MaxMsgSize > 0 && c.MaxMsgSize < safeRecord, fmt.Sprintf("max_msg_size is %d bytes (expected no limit)", c.MaxMsgSize)},
		finding{major < 2 || major == 2 && minor < 11, fmt.Sprintf("nats-server is version %s (expected 2.11 or later)", version)},
	)
}
