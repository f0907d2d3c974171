//go:build unix

package feeds_test

import (
	"crypto/tls"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/s3test"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
)

// encryptedS3 starts SeaweedFS behind a TLS proxy, and returns the flags that reach it.
func encryptedS3(t *testing.T, files certs.Files) (flags []string) {
	s3 := s3test.Start(t)
	target, _ := url.Parse(s3.Endpoint())
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewUnstartedServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host // it is signed
	}})
	proxy.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	proxy.StartTLS()
	t.Cleanup(proxy.Close)
	for _, setting := range append(s3.Settings(), "checkpoint.endpoint="+proxy.URL, "checkpoint.ca_file="+files.CA) {
		flags = append(flags, "-set", setting)
	}
	return flags
}

// encryptedShards starts a cluster whose nodes and NATS server require client certificates.
func encryptedShards(t *testing.T, db *dbtest.Database, shards int, files certs.Files, s3 []string) *world {
	config, err := certs.Client(files)
	if err != nil {
		t.Fatal(err)
	}
	log := natstest.StartWith(t, natstest.Options{Client: []nats.Option{nats.Secure(config)},
		Config: fmt.Sprintf("tls { cert_file: %q, key_file: %q, ca_file: %q, verify: true, timeout: 30 }", files.Cert, files.Key, files.CA)})
	c := clustertest.New(t, clustertest.Options{Nodes: shards})
	c.Shard(shards, log.URLs()[0])
	for _, n := range c.Nodes {
		n.Args = append(append(n.Args, s3...), "-set", "checkpoint.every=1s", "-set", "tls.client_ca_file="+files.CA)
		for _, section := range []string{"tls", "jetstream"} {
			n.Args = append(n.Args, "-set", section+".cert_file="+files.Cert, "-set", section+".key_file="+files.Key, "-set", section+".ca_file="+files.CA)
		}
	}
	c.StartEtcd()
	c.StartAll()
	w := worldOf(t, db, c)
	w.onAllNodes("knows all shards", func(stats map[string]float64) bool { return stats["shard_min_readers"] > 0 })
	return w
}

// onAllNodes waits until the statistics of each node meet a condition.
func (w *world) onAllNodes(what string, meets func(map[string]float64) bool) {
	w.Helper()
	for _, n := range w.cluster.Nodes {
		w.cluster.Within(n.Name+" "+what, func() bool {
			list, err := w.sdk.Stats(w.Context(), client.Via(n.Native))
			stats := map[string]float64{}
			for _, s := range list {
				stats[s.Name] = s.Number
			}
			return err == nil && meets(stats)
		})
	}
}

func TestFeedMirrorAndRestoreOnShardsWithTLS(t *testing.T) {
	files := testcerts.Issue(t, t.TempDir(), "127.0.0.1", "localhost")
	t.Setenv(certs.CAVariable, files.CA)
	t.Setenv(certs.CertVariable, files.Cert)
	t.Setenv(certs.KeyVariable, files.Key)
	s3, db := encryptedS3(t, files), dbtest.Postgres(t)
	db.Exec(reportsTable + "; INSERT INTO reports (subject, report_date, v) SELECT chr(96 + i), '2023-09-30', i FROM generate_series(1, 26) i")
	w := encryptedShards(t, db, 2, files, s3)
	isSplit := func(stats map[string]float64) bool { return 0 < stats["reports"] && stats["reports"] < 30 }

	f := w.feed("-placement", "split").says("streaming")
	w.eventually(w.difference)
	w.onAllNodes("holds a part of the table", isSplit)
	mirror := words("import " + w.url + " -from reports -ignore id -table mirrored -create -placement split -mirror")
	w.run(0, mirror, "30 new")
	w.change("DELETE FROM reports WHERE subject > 't'; UPDATE reports SET v = v + 100 WHERE subject < 'k'")
	w.run(0, mirror, "14 changed", "removed 6 of 30")
	w.run(0, w.confirmed("verify fin"), "24 reports equal, 0 missing")
	f.stop()

	const backups, saved = s3test.Location + "-backups", s3test.Location + "-backups/checkpoints.kama"
	keep := append(words("backup -keep 1 "+backups), s3...)
	first, _, _ := strings.Cut(w.run(0, keep), ": verified")
	w.run(0, keep, first+": removed")
	running := strings.TrimSpace(w.run(0, append(words("backup -list "+backups), s3...)))
	w.run(1, append(words("backup "+running), s3...), "never overwritten")
	w.onAllNodes("knows of the backup", func(stats map[string]float64) bool { return stats["backup_time"] > 0 })
	w.onAllNodes("has a current checkpoint", func(stats map[string]float64) bool { return stats["checkpoint_index"] == stats["applied_index"] })
	for _, n := range w.cluster.Nodes {
		n.Kill()
	}
	for _, args := range [][]string{{"backup", saved, "-checkpoints", s3test.Location}, {"verify", saved}} {
		if out, err := exec.CommandContext(t.Context(), clustertest.Program(t), append(args, s3...)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v:\n%s", args[0], err, out)
		}
	}

	w = encryptedShards(t, db, 3, files, s3)
	for _, path := range []string{running, saved} {
		w.run(0, append(words("restore -force "+path), s3...), "restored into")
		w.eventually(w.difference)
		w.run(0, mirror, "24 unchanged", "removed 0 of 24")
	}
	w.onAllNodes("holds a part of the tables", isSplit)
	f = w.feed("-placement", "split").says("streaming")
	w.change("UPDATE reports SET v = -v")
	f.stop()
}
