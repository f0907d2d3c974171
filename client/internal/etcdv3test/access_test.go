package etcdv3test_test

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/etcdv3"
	"github.com/kamaitachi/kamaitachi/internal/cluster/devetcd"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/etcdauth"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

func TestDiscoveryUsesTLSAndCredentials(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	authority, err := certs.OpenAuthority(dir)
	must(err)
	must(authority.Issue(dir, "etcd", []string{"127.0.0.1"}, certs.StartEarly(), time.Now().Add(time.Hour)))
	config, err := certs.Client(certs.Files{CA: filepath.Join(dir, certs.AuthorityCert)})
	must(err)
	etcd, err := devetcd.Start(t.Context(), devetcd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", Unsynced: true,
		Cert: filepath.Join(dir, "etcd.pem"), Key: filepath.Join(dir, "etcd.key")})
	must(err)
	t.Cleanup(func() { etcd.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	root := etcdauth.Enable(t, etcd.Endpoints()[0], config)
	_, err = root.Put(ctx, "/kamaitachi/main/nodes/a", `{"id":"a","native":"`+openNode(t).Addr().String()+`"}`)
	must(err)

	log := &testlog.Log{}
	open := func(password string) *etcdv3.Discovery {
		nodes, err := etcdv3.Open(etcdv3.Options{Endpoints: etcd.Endpoints(), TLS: config, User: etcdauth.Reader, Password: password,
			Timeout: 20 * time.Second, Logger: slog.New(slog.NewTextHandler(log, nil))})
		must(err)
		t.Cleanup(func() { nodes.Close() })
		return nodes
	}
	var found []client.Member
	watching, stop := context.WithCancel(ctx)
	defer stop()
	err = open(etcdauth.Password).Watch(watching, func(members []client.Member) { found = members; stop() })
	if !errors.Is(err, context.Canceled) || len(found) != 1 || found[0].ID != "a" {
		t.Errorf("found %v, %v", found, err)
	}

	c, err := client.Open(client.Options{Discovery: open("s3cret-wrong")})
	must(err)
	defer c.Close()
	for !strings.Contains(log.String(), "wrong user or password") && ctx.Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	if ctx.Err() != nil || len(c.Nodes()) != 0 || strings.Contains(log.String(), "s3cret") {
		t.Errorf("with a wrong password, the nodes are %v and the log is:\n%s", c.Nodes(), log)
	}
	if _, err := etcdv3.Open(etcdv3.Options{Endpoints: etcd.Endpoints(), Password: "alone"}); !errors.Is(err, etcdv3.ErrOptions) {
		t.Errorf("a password without a user: %v", err)
	}
}
