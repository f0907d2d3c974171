package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// Each configuration is one that the loader accepts, and with which the program exits at its start.
func TestChecksRejectWhatCannotStart(t *testing.T) {
	t.Parallel()
	const (
		raft    = "server.mode=master cluster.discovery=fixed cluster.peers=127.0.0.1:PORT server.replication_port=PORT "
		etcd    = "server.mode=master server.replication_port=0 etcd.endpoints=127.0.0.1:PORT "
		stream  = etcd + "cluster.log=jetstream jetstream.servers=nats://127.0.0.1:PORT "
		gateway = "server.mode=gateway etcd.endpoints=127.0.0.1:PORT etcd.last_known= "
	)
	for name, c := range map[string]struct{ keys, catalog, cause string }{
		"memory":                {keys: "memory.limit=128MiB", cause: "memory.limit is 128 MiB"},
		"caches":                {keys: "memory.limit=1GiB cache.max_bytes=1GiB", cause: "the caches 1024 MiB"},
		"log below a file":      {keys: "log.file=DIR/file/node.log", cause: "not a directory"},
		"log is a directory":    {keys: "log.file=DIR", cause: "is a directory"},
		"data is a file":        {keys: "server.data_dir=DIR/file", cause: "not a directory"},
		"trace endpoint":        {keys: "trace.endpoint=collector:4318", cause: "collector:4318"},
		"catalog syntax":        {catalog: "[tables]\nnumber = 1\n", cause: "catalog.ini"},
		"catalog content":       {catalog: "[table.a]\nnumber = 1\nsplits = missing.split\n", cause: "missing"},
		"short secret":          {keys: raft + "cluster.secret_file=DIR/file", cause: "has 1 bytes"},
		"etcd password":         {keys: etcd + "etcd.user=u etcd.password_file=DIR/missing", cause: "[etcd] password_file"},
		"etcd certificate":      {keys: etcd + "etcd.ca_file=DIR/file", cause: "[etcd]"},
		"checkpoint directory":  {keys: stream + "checkpoint.location=DIR/file/checkpoints", cause: "not a directory"},
		"checkpoint bucket":     {keys: stream + "checkpoint.location=s3://b/p checkpoint.endpoint=http://127.0.0.1:PORT", cause: "invalid S3 location"},
		"NATS token":            {keys: stream + "jetstream.token_file=DIR/missing", cause: "token_file"},
		"gateway memory":        {keys: gateway + "memory.limit=100MiB", cause: "memory.limit is 104857600"},
		"gateway etcd password": {keys: gateway + "etcd.user=u etcd.password_file=DIR/missing", cause: "[etcd] password_file"},
		"gateway node twice":    {keys: gateway + "gateway.nodes=127.0.0.1:PORT,127.0.0.1:PORT", cause: "appears twice"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, command := t.TempDir(), "node"
			files := map[string]string{"file": "x", "node.ini": "[server]\nport = 0\nnative_port = 0\ndata_dir = " + dir + "/data\n"}
			if c.catalog != "" {
				files["catalog.ini"] = c.catalog
			}
			for name, text := range files {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			flags := []string{"-config", filepath.Join(dir, "node.ini")}
			for key := range strings.FieldsSeq(strings.NewReplacer("DIR", dir, "PORT", testport.Port(t)).Replace(c.keys)) {
				flags = append(flags, "-set", key)
			}
			if strings.HasPrefix(c.keys, gateway) {
				command = "gateway"
			}
			for _, args := range [][]string{{command, "-check-config"}, {"doctor", "-timeout", "100ms"}, {command}} {
				status, out, errs := run(t, slices.Concat(args, flags)...)
				if status == 0 || !strings.Contains(out+errs, c.cause) {
					t.Fatalf("%s: status %d, want %q in:\n%s%s", args, status, c.cause, out, errs)
				}
				if left, _ := os.ReadDir(dir); len(args) > 1 && len(left) != len(files) {
					t.Fatalf("%s has left files: %v", args, left)
				}
			}
		})
	}
}

func TestNodesWorkWithALimitOf512MiB(t *testing.T) {
	t.Parallel()
	prices := filepath.Join(t.TempDir(), "prices.csv")
	if err := os.WriteFile(prices, []byte(must(t, "generate", "-daily", "-subjects", "50", "-days", "200")), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"standalone", "raft", "jetstream"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: kind == "standalone", Args: []string{"-set", "memory.limit=512MiB"}})
			if kind == "jetstream" {
				c.Shard(1, natstest.Start(t, 1).URLs()[0])
			}
			if kind != "standalone" {
				c.StartEtcd()
			}
			c.StartAll()
			c.AwaitReady()
			n := c.Nodes[0]
			must(t, "import", prices, "-addr", n.Native, "-create", "-table", "px", "-cadence", "day")
			out := must(t, "screen", "-addr", n.Native, "-table", "px", "-columns", "average = mean(close, 100d)", "-at", "2023-12-29",
				"-fresh", "none", "-limit", "100", "-o", "csv")
			if rows := strings.Count(out, "\n") - 1; rows != 50 {
				t.Errorf("%d rows:\n%s", rows, out)
			}
			if stats := n.Stats(); stats["cache_max_bytes"] != float64(128<<20) || stats["memory_max_bytes"] != float64(512<<20) {
				t.Errorf("caches of %v bytes within %v", stats["cache_max_bytes"], stats["memory_max_bytes"])
			}
		})
	}
}

func TestDoctorReportsStoredDataThatExceedsTheLimit(t *testing.T) {
	t.Parallel()
	// A wide report widens the rows of its neighbours, so this small file takes about 60 MiB of
	// memory.
	const indicators = 1000
	var csv strings.Builder
	csv.WriteString("subject,report_date")
	for i := range indicators {
		fmt.Fprintf(&csv, ",i%d", i)
	}
	for i := range 30 * 256 {
		others := ","
		if i%128 == 0 {
			others = ",2"
		}
		fmt.Fprintf(&csv, "\ns%05d,2023-12-31,1%s", i, strings.Repeat(others, indicators-1))
	}
	dir := t.TempDir()
	file, data, config := filepath.Join(dir, "wide.csv"), filepath.Join(dir, "data"), filepath.Join(dir, "node.ini")
	for name, text := range map[string]string{file: csv.String(), config: "[server]\nport = 0\nnative_port = 0\ndata_dir = " + data + "\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	must(t, "import", file, "-db", data, "-create", "-table", "wide")

	advice := regexp.MustCompile(`raise\s+memory.limit\s+to\s+at\s+least\s+(\d+MiB)`)
	var limits []string
	for _, command := range []string{"doctor", "node"} {
		status, out, errs := run(t, command, "-config", config, "-set", "memory.limit=176MiB")
		found := advice.FindStringSubmatch(out + errs)
		if status == 0 || found == nil {
			t.Fatalf("%s: status %d, want a limit that is enough in:\n%s%s", command, status, out, errs)
		}
		limits = append(limits, found[1])
	}
	if limits[0] != limits[1] {
		t.Errorf("doctor advises %s, but the node %s", limits[0], limits[1])
	}
	_, out, _ := run(t, "doctor", "-config", config, "-set", "memory.limit="+limits[0])
	if advice.MatchString(out) || !strings.Contains(out, "limit leaves") {
		t.Errorf("doctor does not accept the limit that it advised:\n%s", out)
	}
}
