package registry

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var known = []Record{
	{ID: "n1", Native: "127.0.0.1:7080", HTTP: "127.0.0.1:8080", Role: "master"},
	{ID: "n2", Native: "127.0.0.1:7081", HTTP: "127.0.0.1:8081", Role: "slave"},
}

// A damaged list of nodes is reported with the name of its file, and none of its nodes is asked:
// one flipped bit makes the address of another program.
func TestLastKnownDamagedIsNotUsed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "gateway_nodes.json")
	var log bytes.Buffer
	r, err := Open(Options{Endpoints: []string{"127.0.0.1:1"}, Cluster: "a", LastKnown: path,
		Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := r.writeLastKnown(r.o.LastKnown, known); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.LastKnown(); !slices.Equal(got, known) || log.Len() > 0 {
		t.Fatalf("of a whole file: %+v, %s", got, &log)
	}
	for at := range whole {
		flipped := bytes.Clone(whole)
		flipped[at] ^= 1 << (at % 8)
		for what, text := range map[string][]byte{"flipped": flipped, "cut": whole[:at]} {
			if nodes, err := decodeLastKnown(text, r.o.base()); err == nil {
				t.Errorf("%s at %d of %d it is taken: %+v", what, at, len(whole), nodes)
			}
		}
	}
	if err := os.WriteFile(path, whole[:len(whole)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	if got := r.LastKnown(); got != nil || !strings.Contains(log.String(), path) {
		t.Errorf("of a cut file: %+v, %s", got, &log)
	}
}

// Older versions wrote the list without a checksum.
func TestLastKnownOfOlderVersionIsRead(t *testing.T) {
	text, err := json.Marshal(map[string]any{"cluster": "/k/a", "nodes": known})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := decodeLastKnown(text, "/k/a"); err != nil || !slices.Equal(got, known) {
		t.Errorf("%+v, %v", got, err)
	}
}
