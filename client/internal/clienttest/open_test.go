package clienttest_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The first call waits for a node that starts later, for longer than one attempt to connect may
// take.
func TestOpenNeedsNoNode(t *testing.T) {
	n := node(t, nil)
	addr := n.addr()
	n.stop()
	o := optionsOf(addr)
	o.Timeouts.Dial = shortly
	c, err := client.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	time.AfterFunc(5*shortly, func() { n.start(addr) })
	t.Cleanup(func() { n.stop() })
	ctx, cancel := withTestTimeout()
	defer cancel()
	if err := c.Ping(ctx); err != nil {
		t.Error(err)
	}
}

func TestOpenRefusesOptionsThatCannotBe(t *testing.T) {
	for name, test := range map[string]struct {
		o     client.Options
		names string
	}{
		"two sources of addresses": {client.Options{Addresses: []string{"a:1"}, Discovery: static(nil)}, "Discovery"},
		"no port":                  {client.Options{Addresses: []string{"localhost"}}, "localhost"},
		"another scheme":           {client.Options{Addresses: []string{"http://a:1"}}, "http"},
		"an address twice":         {client.Options{Addresses: []string{"a:1", "kama://a:1"}}, "twice"},
		"too many connections":     {client.Options{Pool: client.Pool{Conns: 65}}, "Pool.Conns"},
		"a small reply":            {client.Options{Pool: client.Pool{MaxReply: 1}}, "Pool.MaxReply"},
		"a negative timeout":       {client.Options{Timeouts: client.Timeouts{Dial: -1}}, "Timeouts.Dial"},
		"pauses that do not fit":   {client.Options{Pool: client.Pool{Backoff: time.Hour}}, "Pool.MaxBackoff"},
		"more than all":            {client.Options{Retry: client.Retry{Share: 2}}, "Retry.Share"},
		"percent":                  {client.Options{Breaker: client.Breaker{FailurePercent: 101}}, "Breaker"},
	} {
		_, err := client.Open(test.o)
		if !errors.Is(err, client.ErrOptions) || !strings.Contains(err.Error(), test.names) {
			t.Errorf("%s: error is %v, want one that names %s", name, err, test.names)
		}
		if !errors.Is(test.o.Validate(), client.ErrOptions) {
			t.Errorf("%s: Validate accepts it", name)
		}
	}
	if err := new(client.Options).Validate(); err != nil {
		t.Errorf("the zero value: %v", err)
	}
}

// Credentials that the node does not check would guard nothing.
func TestCredentialsAreNotIgnored(t *testing.T) {
	for _, checks := range []bool{false, true} {
		n := &fakeNode{}
		if checks {
			n.welcome.Features = []string{protocol.FeatureCredentials}
		}
		n.start("127.0.0.1:0")
		t.Cleanup(n.stop)
		o := n.options()
		o.Credentials.Token = "secret"
		c, err := client.Open(o)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(background(), testTimeout)
		defer cancel()
		if err := c.Ping(ctx); checks != (err == nil) || !checks && !errors.Is(err, client.ErrUnguarded) {
			t.Errorf("the node checks credentials: %v; error is %v", checks, err)
		}
		n.mu.Lock()
		if n.hellos[0].Token != "secret" {
			t.Errorf("greeted with %+v", n.hellos[0])
		}
		n.mu.Unlock()
	}
}

// OnRequest has the context of its call, so that traces find their parent.
func TestOnRequestHasTheContextOfTheCall(t *testing.T) {
	type key struct{}
	n := node(t, func(p *peer, q request) { p.refuse(q, protocol.CodeNotFound, "nobody") })
	o := n.options()
	var got client.RequestStats
	var parent any
	o.OnRequest = func(ctx context.Context, s client.RequestStats) { got, parent = s, ctx.Value(key{}) }
	err := open(t, o).Get(context.WithValue(background(), key{}, "span"), &protocol.Get{Subject: "x"}, &protocol.Result{})
	var e *client.Error
	if parent != "span" || got.Op != protocol.OpGet || got.Addr != n.addr() || got.Attempts != 1 || got.Duration <= 0 ||
		!errors.As(got.Err, &e) || !errors.Is(got.Err, protocol.ErrNotFound) || !errors.Is(err, protocol.ErrNotFound) {
		t.Errorf("told %+v under %v, for %v", got, parent, err)
	}
}
