package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/logkeys"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
)

// hclogger returns a logger for the raft library. The library's info level becomes debug, except
// that this node leads from now on, and in which term.
func hclogger(log *slog.Logger) hclog.Logger {
	// The library has a key "time", and a program that embeds a node brings its own handler.
	log = logkeys.NewLogger(log.Handler())
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Level: hclog.Trace, Output: io.Discard})
	l.RegisterSink(slogSink{log, throttle.New(log)})
	return l
}

type slogSink struct {
	log *slog.Logger
	// throttles warnings and errors, which the library repeats with every heartbeat and election
	lines *throttle.Log
}

// peerArgs are the arguments that name the peer of a message.
var peerArgs = []string{"peer", "id", "address", "server-id", "remote-address", "leader-address", "candidate"}

// keyOf returns a key for throttling: equal for repetitions of a message, different for different
// peers.
func keyOf(name, msg string, args []any) string {
	key := name + ": " + msg
	for i := 0; i+1 < len(args); i += 2 {
		if arg, ok := args[i].(string); ok && slices.Contains(peerArgs, arg) {
			key += fmt.Sprintf(" %v", args[i+1])
		}
	}
	return key
}

// noSnapshot is what the library says when it could not take a snapshot. It tries again soon, and
// most reasons are gone then.
const noSnapshot = "failed to take snapshot"

// electionWon is what the library says when this node has become the master.
const electionWon = "election won"

// passing are errors that end by themselves.
var passing = []error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, raft.ErrLeadershipTransferInProgress, raft.ErrLogNotFound, raft.ErrRaftShutdown,
	raft.ErrTransportShutdown, raft.ErrPipelineShutdown}

// ofPeer reports whether an argument of a message says that it is about another node, which has
// ended, was cut off, is too slow, leads by now or soon, or lacks an entry that only a snapshot
// has; or that this node is being stopped. That is no error, and no reason to wake anybody.
func ofPeer(arg any) bool {
	if arg == "peer" || arg == "target" {
		return true
	}
	err, ok := arg.(error)
	if !ok {
		return false
	}
	var network net.Error
	return errors.As(err, &network) || slices.ContainsFunc(passing, func(one error) bool { return errors.Is(err, one) })
}

// Accept implements hclog.SinkAdapter.
func (s slogSink) Accept(name string, level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	switch level {
	case hclog.Info:
		if msg == electionWon {
			to = slog.LevelInfo
		}
	case hclog.Warn:
		to = slog.LevelWarn
	case hclog.Error:
		to = slog.LevelError
		if msg == noSnapshot || slices.ContainsFunc(args, ofPeer) {
			to = slog.LevelWarn
		}
	}
	if !s.log.Enabled(context.Background(), to) {
		return
	}
	for i, a := range args {
		if f, ok := a.(hclog.Format); ok && len(f) > 0 {
			args[i] = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
	}
	if to < slog.LevelWarn {
		s.log.Log(context.Background(), to, name+": "+msg, args...)
		return
	}
	s.lines.Report(to, keyOf(name, msg, args), name+": "+msg, args...)
}
