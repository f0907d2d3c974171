package torture

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestUsersAndCertificatesChangeUnderLoad replaces the certificate and the users of a node over and
// over while clients connect, write and read. None of them may notice, except a user who was
// removed.
func TestUsersAndCertificatesChangeUnderLoad(t *testing.T) {
	const localhost, changes = "127.0.0.1", 4
	dir := t.TempDir()
	files, users := testcerts.Issue(t, dir, localhost), filepath.Join(dir, "users")
	user := func(args ...string) string {
		t.Helper()
		out, err := exec.Command(clustertest.Program(t), append([]string{"user"}, args...)...).Output()
		if err != nil {
			t.Fatalf("user %v: %v", args, err)
		}
		return strings.TrimSpace(string(out))
	}
	stays := user("add", "-role", "read,write", "-token", users, "stays")
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true, Args: []string{"-set", "tls.cert_file=" + files.Cert,
		"-set", "tls.key_file=" + files.Key, "-set", "auth.users_file=" + users}})
	c.StartAll()
	connect := func(token string) (*client.Client, error) {
		return client.Connect(t.Context(), client.Options{Addresses: []string{"kamas://" + c.Nodes[0].Native}, TLS: client.TLS{CAFile: files.CA},
			Credentials: client.Credentials{Token: token}})
	}
	var clients sync.WaitGroup
	var stop atomic.Bool
	var served atomic.Int64
	defer clients.Wait()
	defer stop.Store(true)
	for i := range 4 {
		clients.Go(func() {
			for !stop.Load() {
				if err := writeAndRead(t, connect, stays, float64(i)); err != nil {
					t.Errorf("a client, after %d were served: %v", served.Load(), err)
					return
				}
				served.Add(1)
			}
		})
	}
	for range changes {
		goes := user("add", "-role", "read", "-token", users, "goes")
		testcerts.Issue(t, dir, localhost)
		c.Within("a new user may read", func() bool { return allowed(connect, goes) })
		user("remove", users, "goes")
		c.Within("a removed user may not", func() bool { return !allowed(connect, goes) })
	}
	stop.Store(true)
	clients.Wait()
	t.Logf("%d connections were served", served.Load())
}

// writeAndRead connects anew, writes a value and reads it.
func writeAndRead(t *testing.T, connect func(string) (*client.Client, error), token string, value float64) error {
	sdk, err := connect(token)
	if err != nil {
		return err
	}
	defer sdk.Close()
	put := &protocol.Put{IDs: []string{"1001"}, Reports: []protocol.Report{{Subject: "33:1", ReportDate: days[0], Values: []float64{value}}}}
	if _, err := sdk.Put(t.Context(), put); err != nil {
		return err
	}
	var r protocol.Result
	return sdk.Snapshot(t.Context(), &protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:1"}}, &r)
}

// allowed reports whether somebody with a token is let in.
func allowed(connect func(string) (*client.Client, error), token string) bool {
	sdk, err := connect(token)
	if err != nil {
		time.Sleep(20 * time.Millisecond)
		return !errors.Is(err, protocol.ErrUnauthenticated)
	}
	sdk.Close()
	return true
}
