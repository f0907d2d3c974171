package noded

import (
	"context"
	"errors"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/membership"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/stream"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
	"github.com/kamaitachi/kamaitachi/server/stream/jetstream"
)

// logFailure is the cause with which a node's context ends if its log cannot continue.
type logFailure struct{ error }

func (l logFailure) Unwrap() error { return l.error }

// failureOf returns why the log has ended a node's context, or nil.
func failureOf(ctx context.Context) error {
	if failure, ok := errors.AsType[logFailure](context.Cause(ctx)); ok {
		return failure
	}
	return nil
}

// logOptions chooses the log of a node of a cluster. stop ends ctx, and with it the node.
func logOptions(ctx context.Context, stop context.CancelCauseFunc, o *server.Options, c *conf.Config, m *membership.Membership) (err error) {
	if !c.OnJetStream() {
		o.Cluster, err = m.Options(ctx)
		return err
	}
	if o.Stream, err = streamOptions(ctx, c, m, o.Logger); err == nil {
		o.Stream.OnFailure = func(err error) { stop(logFailure{err}) }
	}
	return err
}

// streamOptions returns the options of a node on JetStream.
func streamOptions(ctx context.Context, c *conf.Config, m *membership.Membership, log *slog.Logger) (*server.Stream, error) {
	s, err := m.StreamOptions(ctx)
	if err != nil {
		return nil, err
	}
	if s.Token, err = daemon.Token(c); err != nil {
		return nil, err
	}
	if s.Checkpoints, err = checkpointOptions(&c.Checkpoint); err != nil {
		return nil, err
	}
	if s.Driver, err = OpenDriver(c, log); err != nil {
		return nil, err
	}
	return s, nil
}

// OpenDriver returns the driver that [jetstream] describes. It connects when it is first used.
func OpenDriver(c *conf.Config, log *slog.Logger) (stream.Driver, error) {
	j := &c.JetStream
	config, password, err := daemon.NATSAccess(j)
	if err != nil {
		return nil, err
	}
	token, err := daemon.NATSToken(j)
	if err != nil {
		return nil, err
	}
	d, err := jetstream.Open(jetstream.Options{Servers: j.Servers, Stream: c.StreamName(), Replicas: j.Replicas, AllowUnsafe: j.AllowUnsafe,
		Timeout: j.Timeout, TLS: config, User: j.User, Password: password, CredentialsFile: j.CredentialsFile, Logger: log,
		Token: token, Domain: j.Domain, MaxBytes: j.MaxBytes})
	if err != nil {
		return nil, err
	}
	return d, nil
}

// OpenBucket returns the bucket that [checkpoint] describes. It contacts no server.
func OpenBucket(c *conf.Config) (checkpoint.Bucket, error) {
	o, err := checkpointOptions(&c.Checkpoint)
	return o.Bucket, err
}
