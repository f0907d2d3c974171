package transport

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// helloID is the request id of Hello, the first on its connection.
const helloID = 1

// greet says Hello over nc, which is new, and returns the node's Welcome and applied index. The
// deadline of ctx bounds it, and so does any other end of ctx.
func greet(ctx context.Context, nc net.Conn, o *Options) (_ *protocol.Welcome, applied uint64, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = malformed(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
		}
	}()
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Unix(1, 0)) }) // only fails on what is closed
	defer stop()
	hello := helloOf(o)
	frame := hello.AppendTo(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: helloID, Op: protocol.OpHello}))
	if size := len(frame) - protocol.FramePrefix; size > protocol.MaxHelloFrame {
		return nil, 0, protocol.Errorf(protocol.CodeTooLarge, "hello of %d bytes, at most %d: shorten Name or Credentials", size, protocol.MaxHelloFrame)
	}
	if _, err := nc.Write(protocol.FinishFrame(frame, 0)); err != nil {
		return nil, 0, greetFault(ctx, "sending hello", err)
	}
	w, applied, err := readWelcome(ctx, nc)
	if err != nil {
		return nil, 0, err
	}
	if err := checkWelcome(w, o); err != nil {
		return nil, 0, err
	}
	if !stop() {
		return nil, 0, greetFault(ctx, "greeting", ctx.Err())
	}
	return w, applied, nil
}

// helloOf returns the greeting of a client with these options.
func helloOf(o *Options) protocol.Hello {
	features := protocol.AllFeatures() &^ protocol.FeatureSetOf(protocol.FeatureCredentials)
	h := protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Client: o.Name,
		ClusterID: o.ClusterID, Token: o.Credentials.Token, Features: features.Names()}
	if o.Credentials.given() {
		h.Features = append(h.Features, protocol.FeatureCredentials)
	}
	return h
}

// checkWelcome refuses a node that does not suit the options, or is too old.
func checkWelcome(w *protocol.Welcome, o *Options) error {
	switch {
	case w.Version != protocol.Version:
		return protocol.Errorf(protocol.CodeUnsupported, "the node uses protocol version %d, this client %d", w.Version, protocol.Version)
	case o.ClusterID != "" && w.ClusterID != o.ClusterID:
		return wrongCluster(w.ClusterID, o.ClusterID)
	case o.Credentials.given() && !o.Credentials.Ambient && !slices.Contains(w.Features, protocol.FeatureCredentials):
		return ErrUnguarded
	}
	return w.CheckRelease()
}

func wrongCluster(theirs, ours string) error {
	return protocol.Errorf(protocol.CodeWrongCluster, "the node belongs to cluster %q, this client to %q", theirs, ours)
}

// readWelcome reads the answer to Hello. The node sends nothing behind it before it is asked.
func readWelcome(ctx context.Context, nc net.Conn) (_ *protocol.Welcome, applied uint64, _ error) {
	prefix := make([]byte, protocol.FramePrefix)
	if _, err := io.ReadFull(nc, prefix); err != nil {
		return nil, 0, greetFault(ctx, "waiting for welcome", err)
	}
	if kind := sniff.Of(prefix); kind != sniff.None {
		return nil, 0, foreignServer(nc, prefix, kind)
	}
	size, err := protocol.FrameSize(prefix, protocol.MaxHelloFrame)
	if err != nil {
		return nil, 0, fmt.Errorf("welcome: is this the native port of a node? %w", err)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(nc, body); err != nil {
		return nil, 0, greetFault(ctx, "reading welcome", err)
	}
	h, payload, err := protocol.DecodeReply(body)
	if err != nil {
		return nil, 0, malformed(err)
	}
	if h.Code != protocol.CodeOK {
		return nil, 0, serverError(h.Code, payload)
	}
	if h.ID != helloID {
		return nil, 0, malformed(protocol.Errorf(protocol.CodeProtocol, "welcome responds to request %d, hello was %d", h.ID, helloID))
	}
	w := &protocol.Welcome{}
	if err := w.Decode(payload); err != nil {
		return nil, 0, malformed(err)
	}
	return w, h.Applied, nil
}

// foreignAnswer bounds what is read of a server that is no node, in bytes, and foreignWait how
// long.
const (
	foreignAnswer = 1 << 10
	foreignWait   = 200 * time.Millisecond
)

// foreignServer returns the error of a server that began with another protocol, in the server's own
// words where it is the HTTP port of a node or gateway.
func foreignServer(nc net.Conn, began []byte, kind sniff.Kind) error {
	text := fmt.Sprintf("that is a server of %s, not the native port of a node", kind)
	if kind == sniff.HTTP {
		_ = nc.SetReadDeadline(time.Now().Add(foreignWait)) // fails like the read
		answer, _ := io.ReadAll(io.LimitReader(nc, foreignAnswer))
		text = cmp.Or(sniff.Reason(append(began, answer...)), text)
	}
	return fmt.Errorf("%w: %s", ErrForeign, text)
}

// greetFault names the step that failed. Where ctx ended, that is why.
func greetFault(ctx context.Context, step string, err error) error {
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return fmt.Errorf("%s: %w", step, err)
}
