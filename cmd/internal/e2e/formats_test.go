package e2e_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// formatsDir has data directories that older versions wrote, and what must be read from them.
const formatsDir = "../../../server/testdata/formats"

// The lone nodes and the nodes of a cluster of every older version open, and answer what they
// answered then.
func TestNodeServesDataOfOlderVersions(t *testing.T) {
	t.Parallel()
	versions, err := filepath.Glob(filepath.Join(formatsDir, "*", "version.txt"))
	if err != nil || len(versions) == 0 {
		t.Fatalf("no data of older versions are below %s (%v)", formatsDir, err)
	}
	for _, v := range versions {
		dir := filepath.Dir(v)
		for _, how := range []string{"clean", "killed"} {
			t.Run(filepath.Base(dir)+"/lone-"+how, func(t *testing.T) { testLoneFormat(t, dir, "lone-"+how) })
		}
		for how, net := range map[string]int{"clean": 1, "killed": 2} {
			t.Run(filepath.Base(dir)+"/three-"+how, func(t *testing.T) { testClusterFormat(t, dir, "three-"+how, net) })
		}
	}
}

func testLoneFormat(t *testing.T, formats, name string) {
	dir := unpack(t, formats, name)
	node := start(t, dir)
	compareWithOlder(t, formats, node)
	compareImports(t, formats, name, node)
	must(t, "query", "stats", "-addr", node.addrs["native"])
	if status := node.stop(t); status != 0 {
		t.Errorf("the node ends with status %d", status)
	}
	report := must(t, "verify", "-db", dir)
	want := read(t, filepath.Join(formats, "verify.txt"))
	for _, what := range []string{"tables", "subjects", "series", "reports", "values", "row hash", "problems"} {
		if got, want := line(t, report, what), line(t, string(want), what); got != want {
			t.Errorf("verify says %s %s, the older version said %s", what, got, want)
		}
	}
}

// testClusterFormat starts three nodes at the addresses that their log names.
func testClusterFormat(t *testing.T, formats, name string, net int) {
	lockAddresses(t)
	dir := unpack(t, formats, name)
	port := nativePort(t, formats)
	var nodes []*process
	for i := 1; i <= 3; i++ {
		mode := "slave"
		if i == 1 {
			mode = "master"
		}
		args := []string{"node", "-db", filepath.Join(dir, fmt.Sprint(i))}
		for _, pair := range []string{
			"server.mode=" + mode, fmt.Sprintf("server.bind=127.77.%d.%d", net, i), fmt.Sprint("server.native_port=", port),
			fmt.Sprint("server.port=", port+10), fmt.Sprint("server.replication_port=", port+20),
			"server.expect=2", fmt.Sprint("server.bootstrap=", i == 1), "ratelimit.default=0",
			"etcd.endpoints=127.0.0.1:1", "etcd.timeout=1s", "log.level=error",
		} {
			args = append(args, "-set", pair)
		}
		nodes = append(nodes, startAny(t, args...))
	}
	for i, node := range nodes {
		awaitReady(t, node)
		t.Log("node", i+1)
		compareWithOlder(t, formats, node)
		compareImports(t, formats, name, node)
	}
}

// nativePort returns the port with which a version's data were written. The other ports follow it.
func nativePort(t *testing.T, formats string) int {
	t.Helper()
	if !hasVersion3(formats) {
		return 7370
	}
	port, err := strconv.Atoi(strings.TrimSpace(string(read(t, filepath.Join(formats, "port.txt")))))
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// hasVersion3 reports whether a version's data have dated attributes and expected imports. Only the
// two oldest do not.
func hasVersion3(formats string) bool {
	name := filepath.Base(formats)
	return name != "89bf829" && name != "0.1.0"
}

// compareImports checks the imports that a node lists for the archive name and, on a standalone
// node, that it still knows which reports the first import created.
func compareImports(t *testing.T, formats, name string, node *process) {
	t.Helper()
	if !hasVersion3(formats) {
		return
	}
	want := read(t, filepath.Join(formats, "imports."+name+".json"))
	_, listed := ask(t, node.addrs["http"], "GET /api/v2/imports", "")
	if got := strings.ReplaceAll(listed, `,"removed":0,"undo":"not_recorded"`, ""); !sameData(t, []byte(got), want) {
		t.Errorf("the imports are\n%s\nwant\n%s", got, want)
	}
	if !strings.HasPrefix(name, "lone-") {
		return
	}
	var imports struct{ Data []struct{ ID string } }
	if err := json.Unmarshal(want, &imports); err != nil || len(imports.Data) == 0 {
		t.Fatalf("no imports in %s (%v)", want, err)
	}
	_, got := ask(t, node.addrs["http"], "POST /api/v2/delete", fmt.Sprintf(`{"what":"import","import":%q,"dry_run":true}`, imports.Data[0].ID))
	if want := read(t, filepath.Join(formats, "undo.json")); !sameData(t, []byte(got), want) {
		t.Errorf("undoing the first import would delete\n%s\nwant\n%s", got, want)
	}
}

func awaitReady(t *testing.T, node *process) {
	t.Helper()
	deadline := time.Now().Add(clustertest.Timeout)
	for {
		r, err := http.Get("http://" + node.addrs["http"] + "/readyz")
		if err == nil {
			r.Body.Close()
			if r.StatusCode == http.StatusOK {
				return
			}
		}
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: the node at %s is ready (%v)", clustertest.Timeout, node.addrs["http"], err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// compareWithOlder compares what a node answers with what the older version answered.
func compareWithOlder(t *testing.T, formats string, node *process) {
	t.Helper()
	for file, table := range map[string]string{"rows.1.ndjson": "1", "rows.prices.ndjson": "prices"} {
		got := must(t, "export", "-addr", node.addrs["native"], "-format", "ndjson", "-table", table, "-")
		if d := cmp.Diff(reportLines(t, string(read(t, filepath.Join(formats, file)))), reportLines(t, got)); d != "" {
			t.Errorf("the rows of table %s are not those of %s (-want +got):\n%s", table, file, d)
		}
	}
	paths := map[string]string{"subjects.json": "/api/v2/subjects?limit=1000", "tables.json": "/api/v2/tables"}
	if hasVersion3(formats) {
		paths["history.json"] = "/api/v2/subjects?limit=1000&history=true"
		paths["universe.json"] = "/api/v2/subjects?topic=index&at=2024-02-15"
	}
	for file, path := range paths {
		status, got := ask(t, node.addrs["http"], "GET "+path, "")
		want := read(t, filepath.Join(formats, file))
		if file == "tables.json" && !impliedPerShare.Match(want) { // the unit implies the flag, which 0.1.0 did not have
			got = impliedPerShare.ReplaceAllString(got, "$1")
		}
		if !sameData(t, []byte(got), want) {
			t.Errorf("%s: %s, which is not what is in %s:\n%s", path, status, file, got)
		}
	}
}

// reportLines returns the lines of an export that are of a report, with dates in one form: which
// subjects without a report are listed, and how a time of day is printed, differs by version.
func reportLines(t *testing.T, export string) []string {
	t.Helper()
	var lines []string
	for line := range strings.Lines(export) {
		var fields map[string]any
		if err := json.Unmarshal([]byte(line), &fields); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		if fields["report_date"] == nil {
			continue
		}
		// Older versions omit the missing values that an export now writes as null.
		maps.DeleteFunc(fields, func(_ string, v any) bool { return v == nil })
		for _, date := range []string{"report_date", "declare_date"} {
			if text, ok := fields[date].(string); ok {
				fields[date] = seconds(t, text)
			}
		}
		again, err := json.Marshal(fields)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, string(again))
	}
	return lines
}

// seconds reads a date as any version printed it.
func seconds(t *testing.T, text string) int64 {
	t.Helper()
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if at, err := time.Parse(layout, text); err == nil {
			return at.Unix()
		}
	}
	t.Fatalf("%q is no date", text)
	return 0
}

// sameData reports whether two responses have the same field data. The fixtures of releases before
// 0.7.0 have it in the envelope of /api/v1.
func sameData(t *testing.T, a, b []byte) bool {
	t.Helper()
	var plain [2]bytes.Buffer
	for i, text := range [][]byte{a, b} {
		var response struct{ Data json.RawMessage }
		err := json.Unmarshal(text, &response)
		if err == nil {
			err = json.Compact(&plain[i], response.Data)
		}
		if err != nil {
			t.Errorf("no data in %s: %v", text, err)
			return false
		}
	}
	return bytes.Equal(plain[0].Bytes(), plain[1].Bytes())
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// unpack unpacks the archive name of a version and returns the directory in it.
func unpack(t *testing.T, formats, name string) string {
	t.Helper()
	dir := t.TempDir()
	packed, err := gzip.NewReader(bytes.NewReader(read(t, filepath.Join(formats, name+".tar.gz"))))
	if err != nil {
		t.Fatal(err)
	}
	for archive := tar.NewReader(packed); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return filepath.Join(dir, name)
		}
		if err == nil {
			err = unpackEntry(filepath.Join(dir, filepath.FromSlash(h.Name)), h, archive)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func unpackEntry(path string, h *tar.Header, content io.Reader) error {
	if h.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, 0o755)
	}
	data, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	return os.WriteFile(path, data, h.FileInfo().Mode().Perm())
}

var impliedPerShare = regexp.MustCompile(`(/share"(?:,"kind":"\w+")?),"per_share":true`)
