package jetstream

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// Codes of the JetStream API that the client does not name.
const (
	codeAccountFull   js.ErrorCode = 10002
	codeNoPlacement   js.ErrorCode = 10005
	codeNoResources   js.ErrorCode = 10023
	codeNoStorage     js.ErrorCode = 10047
	codeNotClustered  js.ErrorCode = 10074
	codeStoreFailed   js.ErrorCode = 10077
	codeLimitRequired js.ErrorCode = 10113
	codeLimitTooHigh  js.ErrorCode = 10122
)

// lease is how recently a majority must have responded to a leader for its state to count as
// current. Leaders send a heartbeat every second, and followers wait at least four for an election.
const lease = 3 * time.Second

// notifySuffix turns the subject of the records into that of the notifications.
const notifySuffix = ".stored"

// newConfig returns the settings of a new stream. Its subject is random, so that a node of an
// earlier stream with the same name can neither append to it nor mistake it for its own.
func (d *Driver) newConfig() js.StreamConfig {
	return js.StreamConfig{
		Name: d.o.Stream, Description: "The log of a Kamaitachi cluster",
		Subjects: []string{"kamaitachi." + d.o.Stream + "." + rand.Text()},
		Replicas: d.o.Replicas, Storage: js.FileStorage, Retention: js.LimitsPolicy, Discard: js.DiscardNew,
		Duplicates: max(2*time.Minute, 2*d.o.Timeout), AllowDirect: true, DenyDelete: true, MaxBytes: d.o.MaxBytes,
	}
}

func isMissing(err error) bool { return errors.Is(err, stream.ErrNoStream) }

func hasCode(err error, codes ...js.ErrorCode) bool {
	e, ok := errors.AsType[*js.APIError](err)
	return ok && slices.Contains(codes, e.ErrorCode)
}

// describe reads the settings and the state of the stream.
func (d *Driver) describe(ctx context.Context) (js.Stream, error) {
	api, err := d.connect()
	if err != nil {
		return nil, err
	}
	ctx, cancel := d.request(ctx)
	defer cancel()
	s, err := api.Stream(ctx, d.o.Stream)
	switch {
	case errors.Is(err, js.ErrStreamNotFound):
		return nil, stream.ErrNoStream
	case errors.Is(err, nats.ErrNoResponders) && d.o.Domain != "":
		return nil, fmt.Errorf("JetStream is starting, or no server has the domain %q: %w; check jetstream.domain", d.o.Domain, err)
	case errors.Is(err, nats.ErrNoResponders):
		return nil, fmt.Errorf("JetStream is starting, or is not enabled on the server: %w", err)
	case err != nil:
		return nil, d.explain(fmt.Errorf("JetStream does not describe the stream: %w", err))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return s, d.recognize(api, s)
}

// recognize checks that a stream is the one that was first seen, and subscribes to its
// notifications. d.mu is held.
func (d *Driver) recognize(api js.JetStream, s js.Stream) error {
	v, subjects := &d.view, s.CachedInfo().Config.Subjects
	switch {
	case v.subject == "" && (len(subjects) != 1 || strings.ContainsAny(subjects[0], "*>")):
		return fmt.Errorf("%w: the stream has the subjects %q, but a log has exactly one, without wildcards; give the cluster a stream "+
			"of its own", stream.ErrForeign, subjects)
	case v.subject == "":
		v.subject = subjects[0]
	case !slices.Contains(subjects, v.subject):
		return fmt.Errorf("%w: its subject was %s and is now %q; restore the stream, or restore a backup into a new cluster",
			stream.ErrRecreated, v.subject, subjects)
	}
	if v.api != api {
		return errDisconnected
	}
	if !v.listening {
		if _, err := api.Conn().Subscribe(v.subject+notifySuffix, d.notified); err != nil {
			return fmt.Errorf("subscribe to the notifications: %w", err)
		}
	}
	v.stream, v.listening, v.cause = s, true, nil
	return nil
}

// notified handles a notification, which has the sequence of an acknowledged record or an overflow.
func (d *Driver) notified(m *nats.Msg) {
	if sequence, err := strconv.ParseUint(string(m.Data), 10, 64); err == nil {
		d.update(func(v *view) { v.known = max(v.known, sequence) })
	} else if o, ok := parseOverflow(string(m.Data)); ok {
		d.update(func(v *view) { v.space.note(o) })
	}
}

// Bounds implements stream.Driver.
func (d *Driver) Bounds(ctx context.Context) (first, last uint64, err error) {
	s, err := d.describe(ctx)
	if err != nil {
		return 0, 0, d.adviseLeader(err)
	}
	info := s.CachedInfo()
	leader, err := leaderOf(info)
	if err != nil {
		return 0, 0, d.adviseLeader(err)
	}
	d.update(func(v *view) {
		if v.leader != leader {
			v.leader, v.epoch = leader, v.epoch+1
		}
		v.known = max(v.known, info.State.LastSeq)
		v.space.observe(info)
	})
	d.announce(announceEvery)
	return info.State.FirstSeq, info.State.LastSeq, nil
}

// leaderOf returns the leader that described a stream. Replicas without a leader, and a leader that
// is cut off, also respond, with a state that may be stale; for those it returns an error.
func leaderOf(info *js.StreamInfo) (string, error) {
	group := info.Cluster
	if group == nil && info.Config.Replicas <= 1 {
		return "", nil
	}
	if group == nil || group.Leader == "" {
		return "", errors.New("the stream has no leader")
	}
	heard := 1
	for _, replica := range group.Replicas {
		if 0 < replica.Active && replica.Active < lease { // 0 = never
			heard++
		}
	}
	if members := len(group.Replicas) + 1; heard <= members/2 {
		return "", fmt.Errorf("the leader of the stream, %s, reaches only %d of %d replicas", group.Leader, heard, members)
	}
	return group.Leader, nil
}

// Begin implements stream.Driver.
func (d *Driver) Begin(ctx context.Context, data []byte) error {
	if _, err := d.Check(ctx); isMissing(err) {
		if err := d.create(ctx); err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	_, err := d.publish(ctx, data, js.WithExpectLastSequence(0))
	if hasCode(err, js.JSErrCodeStreamWrongLastSequence, js.JSErrCodeStreamWrongLastSequenceConstant) {
		return nil // another node was first
	}
	return err
}

func (d *Driver) create(ctx context.Context) error {
	api, err := d.connect()
	if err != nil {
		return err
	}
	ctx, cancel := d.request(ctx)
	defer cancel()
	_, err = api.CreateStream(ctx, d.newConfig())
	switch {
	case hasCode(err, codeNotClustered):
		return fmt.Errorf("%w: %d replicas need a cluster of NATS servers, and this one is alone; for a trial, set jetstream.replicas = 1 "+
			"and jetstream.allow_unsafe = true", stream.ErrUnsafe, d.o.Replicas)
	case err != nil && !errors.Is(err, js.ErrStreamNameAlreadyInUse):
		return d.explain(fmt.Errorf("create the stream with %d replicas: %w", d.o.Replicas, d.adviseLimit(err)))
	}
	return nil
}

// Trim implements stream.Driver.
func (d *Driver) Trim(ctx context.Context, before uint64) error {
	if before <= 1 {
		return nil // to JetStream, sequence 0 means everything
	}
	s, err := d.describe(ctx)
	if err != nil {
		return err
	}
	if s.CachedInfo().Config.DenyPurge {
		return errors.New("the stream has deny_purge, which NATS cannot unset; back up, and restore into a cluster with a new stream")
	}
	if last := s.CachedInfo().State.LastSeq; before > last {
		return fmt.Errorf("cannot trim before record %d: the stream ends at %d", before, last)
	}
	ctx, cancel := d.request(ctx)
	defer cancel()
	if err := s.Purge(ctx, js.WithPurgeSequence(before)); err != nil {
		return d.explain(fmt.Errorf("trim the stream before record %d: %w", before, err))
	}
	_, _, _ = d.Bounds(ctx) // ends an overflow at once; otherwise the next call does
	return nil
}
