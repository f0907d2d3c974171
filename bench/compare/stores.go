package compare

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/internal/redis"
)

// store is a server that speaks the protocol of Redis.
type store struct {
	name, program string
	path          func(*Options) string
}

var (
	redisStore  = &store{"Redis", "redis-server", func(o *Options) string { return o.Redis }}
	valkeyStore = &store{"Valkey", "valkey-server", func(o *Options) string { return o.Valkey }}
)

// storeServer is a running store.
type storeServer struct {
	*redis.Server
	ready map[int]bool // sizes of the payloads that are stored
}

// startStore returns the server of a store, which is started on first use.
func (l *lab) startStore(ctx context.Context, s *store) (*storeServer, error) {
	if server := l.stores[s]; server != nil {
		return server, nil
	}
	program, version, err := l.findPeer(ctx, s.name, cmp.Or(s.path(l.o), s.program), "--version")
	if err != nil {
		return nil, err
	}
	if s == redisStore && strings.HasPrefix(version, valkeyStore.name) { // Valkey installs a link of that name
		return nil, absent("%s is Valkey, not Redis", program)
	}
	dir := l.newDir(s.program)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	server, err := redis.Start(ctx, program, dir)
	if err != nil {
		return nil, err
	}
	l.closers = append(l.closers, server.Stop)
	l.notePeer(s.name, version)
	l.stores[s] = &storeServer{Server: server, ready: map[int]bool{}}
	return l.stores[s], nil
}

// storeLoad starts a store and returns it with a load that lacks only its dialect.
func (t *trial) storeLoad(ctx context.Context, s *store, sh shape) (*storeServer, bench.Load, error) {
	server, err := t.startStore(ctx, s)
	if err != nil {
		return nil, bench.Load{}, err
	}
	return server, sh.load(t.node.market, bench.Address{Scheme: "redis", Host: server.Addr()}, server.PID()), t.pinPeer(server.PID())
}

// get is GET of a precomputed value of the size of the subject's responses. The dialect checks the
// size of every response.
type get struct {
	store *store
	shape
}

// getLabels are the labels of the sides that withGets adds.
var getLabels = []string{get{store: redisStore}.label(), get{store: valkeyStore}.label()}

// withGets returns the subject followed by GET in Redis and Valkey under the same load.
func withGets(o ours) []side { return []side{o, get{redisStore, o.shape}, get{valkeyStore, o.shape}} }

func (g get) label() string { return g.store.name + " GET" }

func (g get) open(ctx context.Context, t *trial) (meter, error) {
	server, load, err := t.storeLoad(ctx, g.store, g.shape)
	if err != nil {
		return nil, err
	}
	size := int(t.replySize)
	if !server.ready[size] {
		if err := redis.FillReady(ctx, server.Addr(), size); err != nil {
			return nil, err
		}
		server.ready[size] = true
	}
	load.Dialect = func() bench.Dialect { return &redis.Get{Size: size} }
	return t.meter(ctx, load)
}

// script computes the subject's rankings in a Lua script over hashes.
type script struct {
	store *store
	shape
}

func (s script) label() string { return s.store.name + " Lua" }

func (s script) open(ctx context.Context, t *trial) (meter, error) {
	server, load, err := t.storeLoad(ctx, s.store, s.shape)
	if err != nil {
		return nil, err
	}
	all, err := t.node.newest(ctx)
	if err != nil {
		return nil, err
	}
	if err := redis.Fill(ctx, server.Addr(), all); err != nil {
		return nil, err
	}
	load.Dialect = func() bench.Dialect { return &redis.Lua{} }
	if err := t.checkRankings(ctx, load, redis.Strings); err != nil {
		return nil, err
	}
	return t.meter(ctx, load)
}
