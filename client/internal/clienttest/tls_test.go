package clienttest_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
)

// Nodes of tests speak TLS with secured, nil = none, and clients trust the authority in trusted.
var (
	secured *certs.Store
	trusted string
)

// speakTLS lets all nodes and clients speak TLS until the test ends.
func speakTLS(t *testing.T) {
	t.Helper()
	files := testcerts.Issue(t, t.TempDir(), "127.0.0.1")
	secured, trusted = testcerts.Open(t, files), files.CA
	t.Cleanup(func() { secured, trusted = nil, "" })
}

// What other tests say of connections holds over TLS too, on goroutines and on event loops.
func TestConnectionsOverTLS(t *testing.T) {
	speakTLS(t)
	for _, on := range []string{"goroutines", "loops"} {
		t.Run(on, func(t *testing.T) {
			var y *realLoops
			if on == "loops" {
				y = startLoops(t)
			}
			for name, test := range map[string]func(*testing.T){
				"not decoded": TestAnAnswerThatCannotBeDecodedBreaksTheConnection,
				"great":       TestAGreatReplyArrivesWhole,
				"any order":   TestRepliesInAnyOrderReachTheirCallers,
				"restart":     TestReadsSurviveARestart,
				"silent peer": TestASilentPeerIsFoundOut,
				"forwarder":   TestForwarderSendsRequestsTogether,
			} {
				t.Run(name, test)
			}
			if y != nil && y.carried.Load() == 0 {
				t.Error("no connection was on an event loop: this says nothing")
			}
		})
	}
}

func TestTLSIsRefusedWithAReason(t *testing.T) {
	speakTLS(t)
	n := node(t, answers(1))
	for what, c := range map[string]struct {
		addr string
		tls  client.TLS
		want string
	}{
		"an unknown authority": {"kamas://" + n.addr(), client.TLS{}, "unknown authority"},
		"another name":         {n.addr(), client.TLS{CAFile: trusted, ServerName: "other"}, "match other"},
		"no such file":         {n.addr(), client.TLS{CAFile: "none.pem"}, "none.pem"},
		"half a pair":          {n.addr(), client.TLS{CertFile: "a.pem"}, "want both or neither"},
	} {
		o := optionsOf(c.addr)
		o.TLS = c.tls
		ctx, cancel := withTestTimeout()
		_, err := client.Connect(ctx, o)
		cancel()
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", what, err, c.want)
		}
	}
	o := optionsOf(n.addr())
	o.TLS = client.TLS{SkipVerify: true}
	if err := open(t, o).Ping(background()); err != nil {
		t.Errorf("without a look at the certificate: %v", err)
	}
}
