package jetstream

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	// overflowFormat is the notification of an overflow. Nodes of release 0.2.0 ignore it.
	overflowFormat = "full %d %d %d %d %d %d"
	// announceEvery is how often it is repeated, for nodes that have started since.
	announceEvery = time.Second
	// rememberFor is how long the size at which a server or an account was full counts as the
	// limit. Other streams share that space, so it changes.
	rememberFor = time.Hour
	// resizeMargin is the room that a lower limit must leave, unless the stream is idle.
	resizeMargin = 32 << 20
)

// limitNames describes the limit behind each code with which a record is rejected for lack of room.
var limitNames = map[js.ErrorCode]string{
	codeStoreFailed: "its maximum bytes or maximum messages",
	codeAccountFull: "the storage limit of the NATS account",
	codeNoResources: "max_file_store of a NATS server",
}

// usage is the size and the limits of the stream. A limit that is not positive is unset.
type usage struct {
	first, last              uint64
	bytes, maxBytes, maxMsgs int64
}

// overflow is the rejection of a record for lack of room. Nodes tell each other, since every shard
// must save a checkpoint, and a server's limit is invisible to clients.
type overflow struct {
	code js.ErrorCode // a key of limitNames; 0 = none
	at   usage
	need int64 // growth, in bytes, that proves that there is room
}

// space is what the driver knows about the room in the stream.
type space struct {
	usage
	overflow     overflow  // the latest, which may be over
	since, heard time.Time // when it began, and when it was last announced
}

// holds reports whether the stream has neither been trimmed, resized nor grown since an overflow.
func (s *space) holds(o overflow) bool {
	return o.code != 0 && s.first <= o.at.first && s.bytes < o.at.bytes+o.need && s.maxBytes == o.at.maxBytes && s.maxMsgs == o.at.maxMsgs
}

func (s *space) note(o overflow) {
	if !s.holds(o) {
		return
	}
	if !s.holds(s.overflow) {
		s.since = time.Now()
	}
	s.overflow, s.heard = o, time.Now()
}

// describe returns the state. configured is Options.MaxBytes while the stream does not have it.
func (s *space) describe(configured int64) stream.Space {
	out, limits := stream.Space{Bytes: s.bytes}, []int64{s.maxBytes, configured}
	if s.maxMsgs > 0 && s.last >= s.first {
		limits = append(limits, int64(min(float64(s.bytes)/float64(s.last-s.first+1)*float64(s.maxMsgs), 1<<62)))
	}
	if o := s.overflow; o.code != codeStoreFailed && time.Since(s.heard) < rememberFor {
		limits = append(limits, max(o.at.bytes, s.bytes))
	}
	for _, limit := range limits {
		if limit > 0 && (out.Limit == 0 || limit < out.Limit) {
			out.Limit = limit
		}
	}
	if s.holds(s.overflow) {
		out.Full, out.FullSince = errFull(s.overflow.code), s.since
	}
	return out
}

func errFull(code js.ErrorCode) error {
	return fmt.Errorf("%w: it has reached %s", stream.ErrFull, limitNames[code])
}

// lacksRoom returns the code with which a record was rejected for lack of room, or 0.
func lacksRoom(err error) js.ErrorCode {
	e, ok := errors.AsType[*js.APIError](err)
	// Limits of the stream share their code with failures of a disk.
	if !ok || limitNames[e.ErrorCode] == "" || e.ErrorCode == codeStoreFailed && !strings.HasPrefix(e.Description, "maximum ") {
		return 0
	}
	return e.ErrorCode
}

// overflowed records that size bytes were rejected. first is where the stream began before the
// attempt, so that a concurrent trim ends the overflow.
func (d *Driver) overflowed(ctx context.Context, code js.ErrorCode, first uint64, size int) {
	_, _, _ = d.Bounds(ctx) // if it fails, the previous size must do
	if code == codeNoResources {
		size = 1 // a full server rejects records of any size
	}
	d.update(func(v *view) {
		o := overflow{code: code, at: v.space.usage, need: int64(size)}
		o.at.first = first
		v.space.note(o)
	})
	d.announce(0)
}

// observe takes the state that the leader has reported.
func (s *space) observe(info *js.StreamInfo) {
	if st := info.State; st.FirstSeq >= s.first && st.LastSeq >= s.last { // responses can overtake each other
		s.usage = usage{st.FirstSeq, st.LastSeq, int64(st.Bytes), info.Config.MaxBytes, info.Config.MaxMsgs}
	}
}

// announce tells all nodes of an overflow that holds, unless some node has within the time quiet.
func (d *Driver) announce(quiet time.Duration) {
	v := d.current()
	if o := v.space.overflow; v.space.holds(o) && time.Since(v.space.heard) >= quiet {
		text := fmt.Appendf(nil, overflowFormat, o.code, o.at.first, o.at.bytes, o.at.maxBytes, o.at.maxMsgs, o.need)
		_ = v.api.Conn().Publish(v.subject+notifySuffix, text) // it is repeated
	}
}

func parseOverflow(text string) (o overflow, ok bool) {
	_, err := fmt.Sscanf(text, overflowFormat, &o.code, &o.at.first, &o.at.bytes, &o.at.maxBytes, &o.at.maxMsgs, &o.need)
	return o, err == nil && limitNames[o.code] != ""
}

// Resize gives an existing stream the limit Options.MaxBytes, if that is set. After one success it
// does nothing, so that nodes with different values do not compete. NATS removes the oldest records
// of a stream that exceeds a new limit, so Resize fails until a lower limit leaves ample room.
func (d *Driver) Resize(ctx context.Context) error {
	want := d.current().resizeTo
	if want == 0 {
		return nil
	}
	s, err := d.describe(ctx)
	if err != nil {
		return err
	}
	info := s.CachedInfo()
	if _, err := leaderOf(info); err != nil {
		return err
	}
	if config := info.Config; config.MaxBytes != want {
		room, idle := want-int64(info.State.Bytes), info.TimeStamp.Sub(info.State.LastTime) > time.Second
		if lowers := config.MaxBytes <= 0 || want < config.MaxBytes; lowers && (room < want/2 || room < resizeMargin && !idle) {
			return fmt.Errorf("it holds %d bytes, and setting jetstream.max_bytes (%d) now could remove records; the node tries again "+
				"as the stream is trimmed", info.State.Bytes, want)
		}
		ctx, cancel := d.request(ctx)
		defer cancel()
		config.MaxBytes, config.Discard = want, js.DiscardNew
		if _, err := d.current().api.UpdateStream(ctx, config); err != nil {
			return d.explain(fmt.Errorf("set max_bytes to %d: %w", want, d.adviseLimit(err)))
		}
	}
	d.update(func(v *view) { v.resizeTo = 0 })
	return nil
}

// adviseLimit adds the remedy if the servers reject the stream's max_bytes.
func (d *Driver) adviseLimit(err error) error {
	switch {
	case hasCode(err, codeLimitRequired):
		return fmt.Errorf("%w; set jetstream.max_bytes", err)
	case d.o.MaxBytes > 0 && hasCode(err, codeLimitTooHigh, codeNoStorage):
		return fmt.Errorf("%w; lower jetstream.max_bytes, or raise max_file_store of the servers or the limits of the account", err)
	case d.o.MaxBytes > 0 && hasCode(err, codeNoPlacement):
		return fmt.Errorf("%w; check that enough servers run, and have room for jetstream.max_bytes", err)
	}
	return err
}

// adviseLeader adds a likely cause if a replicated stream does not report its state although a
// server is connected. Servers beyond max_file_store hold no elections, so nothing can be trimmed.
func (d *Driver) adviseLeader(err error) error {
	v := d.current()
	switch {
	case v.stream == nil || v.stream.CachedInfo().Config.Replicas <= 1 || !v.api.Conn().IsConnected():
	case isMissing(err) || errors.Is(err, stream.ErrRecreated):
	case v.space.overflow.code == codeNoResources && v.space.holds(v.space.overflow):
		return fmt.Errorf("%w, and %w; raise that limit on all servers, and set jetstream.max_bytes below it", errFull(codeNoResources), err)
	case v.space.maxBytes <= 0:
		return fmt.Errorf("%w; start the NATS servers or, if they are full, raise their max_file_store and set jetstream.max_bytes below it", err)
	}
	return err
}
