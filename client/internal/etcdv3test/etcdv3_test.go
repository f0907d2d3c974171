package etcdv3test_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/etcdv3"
	"github.com/kamaitachi/kamaitachi/internal/cluster/devetcd"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/server"
)

func openNode(t *testing.T) *server.Node {
	t.Helper()
	n, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

// A client that was opened before any node is listed finds the node that registers later, and not
// one that takes no clients.
func TestDiscoveryFindsNodesThatRegister(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	etcd, err := devetcd.Start(t.Context(), devetcd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", Unsynced: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { etcd.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	nodes, err := etcdv3.Open(etcdv3.Options{Endpoints: etcd.Endpoints()[:1], Cluster: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	c, err := client.Open(client.Options{Discovery: nodes})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	asked := make(chan error, 1)
	go func() { asked <- c.Ping(ctx) }()

	r, err := registry.Open(registry.Options{Endpoints: etcd.Endpoints(), Cluster: "test", Logger: log})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	joining, err := r.Register(registry.Record{ID: "joining", Replication: "127.0.0.1:6080"})
	if err != nil {
		t.Fatal(err)
	}
	defer joining.Close(ctx)
	n := openNode(t)
	listed, err := r.Register(registry.Record{ID: n.NodeID(), Native: n.Addr().String(), Role: "master", Zone: "here"})
	if err != nil {
		t.Fatal(err)
	}
	defer listed.Close(ctx)

	if err := <-asked; err != nil {
		t.Fatal(err)
	}
	if all := c.Nodes(); len(all) != 1 || all[0].Member.ID != n.NodeID() || all[0].Member.Zone != "here" {
		t.Errorf("nodes %+v", all)
	}
}

func TestOpenNeedsEndpoints(t *testing.T) {
	if _, err := etcdv3.Open(etcdv3.Options{}); !errors.Is(err, etcdv3.ErrOptions) {
		t.Errorf("error is %v", err)
	}
}
