package compare

import (
	"context"
	_ "embed" // the application
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// The benchmark of Fetch measures an application, which it builds as a module of its own. So
// go-redis stays out of our go.mod. The benchmark needs Go, and must run inside the source tree.

//go:embed testdata/fetchclient/main.go
var fetchClientSource []byte

const (
	ourModule      = "github.com/kamaitachi/kamaitachi"
	goRedisVersion = "v9.24.1"
	goRedisLabel   = "go-redis GET and msgpack"
)

// fetchBenchmark measures the CPU time that an application spends on a ranking as structs.
var fetchBenchmark = &benchmark{
	name: "ranking-fetch", what: "scenario 3 into Go structs, from 32 callers", parts: loadParts, alone: true,
	cached: "ours: sort order, and the queries come from a fixed set; peer: the response",
	sides:  []side{fetcher{name: subject}, fetcher{name: goRedisLabel, redis: true}},
	ratios: []ratio{{key: "go-redis", of: clientCPU, peers: []string{goRedisLabel}}},
}

// fetcher is a process of testdata/fetchclient.
type fetcher struct {
	name  string
	redis bool // The rankings are read from Redis.
}

func (f fetcher) label() string { return f.name }

func (f fetcher) open(ctx context.Context, t *trial) (meter, error) {
	n, err := ours{}.node(ctx, t, 0)
	if err != nil {
		return nil, err
	}
	addresses, server := []string{n.Addrs["native"]}, n.PID()
	if f.redis {
		store, err := t.startStore(ctx, redisStore)
		if err != nil {
			return nil, err
		}
		t.notePeer("go-redis", goRedisVersion)
		addresses, server = append(addresses, store.Addr()), store.PID()
	}
	program, err := t.buildFetchClient(ctx)
	if err != nil {
		return nil, err
	}
	application, err := startShell(ctx, "", program, addresses...)
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, application.stop)
	digest, err := application.ask("digest")
	if err != nil {
		return nil, err
	}
	if err := t.agree(0, digest); err != nil {
		return nil, fmt.Errorf("the digest of all rankings: %w", err)
	}
	_, err = fetchFor(application, server, t.warmup())
	return func(context.Context) (*sample, error) { return fetchFor(application, server, t.o.Time) }, err
}

// fetchFor measures the application while it reads from the process server for about the time d.
func fetchFor(application *shell, server int, d time.Duration) (*sample, error) {
	clientBefore, _ := cpuOf([]int{application.pid}) // It is 0 where the system does not provide it.
	serverBefore, _ := cpuOf([]int{server})
	began := time.Now()
	rows, err := application.ask(d.String())
	if err != nil {
		return nil, err
	}
	o := &bench.Outcome{Elapsed: time.Since(began), Latency: bench.NewLatency()}
	clientAfter, _ := cpuOf([]int{application.pid})
	serverAfter, _ := cpuOf([]int{server})
	o.ClientCPU, o.ServerCPU = clientAfter-clientBefore, serverAfter-serverBefore
	o.Requests, err = strconv.Atoi(strings.Join(rows, "\n"))
	return &sample{Outcome: o}, err
}

// buildFetchClient builds the application with the SDK of the working tree, and returns the path of
// the program.
func (l *lab) buildFetchClient(ctx context.Context) (string, error) {
	sdk, err := l.output(ctx, "go", "list", "-m", "-f", "{{.Dir}}", ourModule)
	if err != nil {
		return "", absent("the SDK needs go, and its source tree as the working directory: %w", err)
	}
	dir := l.newDir("fetchclient")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	module := fmt.Sprintf("module fetchclient\ngo 1.27\nrequire github.com/redis/go-redis/v9 %s\nrequire %s v0.0.0\nreplace %[2]s => %q\n",
		goRedisVersion, ourModule, sdk)
	for name, content := range map[string][]byte{"go.mod": []byte(module), "main.go": fetchClientSource} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return "", err
		}
	}
	_, err = l.output(ctx, "go", "-C", dir, "build", "-mod=mod", "-buildvcs=false", "-trimpath", ".")
	return filepath.Join(dir, "fetchclient"), err
}
