package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// A killed node, and one that restores its backup, keep the subject b hidden.
func TestStoreFormat4Opens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "store-format-4")
	c := clustertest.New(t, clustertest.Options{Nodes: 2, Alone: true})
	c.Nodes[0].Dir = unpack(t, formats, "lone-killed")
	c.StartAll()
	c.AwaitReady()
	must(t, "restore", "-addr", c.Nodes[1].Native, filepath.Join(formats, "backup.kama"))
	for _, n := range c.Nodes {
		if got := must(t, "screen", "-table", "px", "-columns", "n=count()", "-o", "csv", "-addr", n.Native); !strings.Contains(got, "a,a,2\nc,c,2\n") {
			t.Errorf("the screen:\n%s", got)
		}
		for query, want := range map[string]bool{"q=b": false, "q=b&tag.hidden,by=listing": true, "topic=all": true} {
			if status, body := n.Get("/api/v2/subjects?" + query); status != 200 || strings.Contains(body, `"subject":"b"`) != want {
				t.Errorf("the subjects of %s: %d %s", query, status, body)
			}
		}
	}
}
