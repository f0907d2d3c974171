package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// The directory of a node that was killed with table records of version 4 opens, and its backup
// restores, with the settings in effect.
func TestStoreFormat2Opens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "store-format-2")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	laterColumns := strings.NewReplacer("placement\n", "placement,shares,market_zone,local_midnights,rows_table,overdue,forecasts\n",
		"everywhere\n", "everywhere,,,false,,,false\n")
	// An export of all declarations has each value only in the row that filed it.
	const merged = "100,0.8,0.5,0.01\n"
	asFiled := strings.NewReplacer(merged, ",0.8,,\n")
	for _, node := range []*process{killed, restored} {
		for file, args := range map[string][]string{"settings.csv": {"catalog", "list", "-o", "csv"}, "rows.csv": {"export", "-table", "filings"}} {
			want := string(read(t, filepath.Join(formats, file)))
			want = asFiled.Replace(laterColumns.Replace(want))
			if got := must(t, append(args, "-addr", node.addrs["native"])...); got != want {
				t.Errorf("%s:\n%s\nwant\n%s", file, got, want)
			}
		}
		if got := must(t, "export", "-table", "filings", "-superseded=false", "-addr", node.addrs["native"]); !strings.Contains(got, merged) {
			t.Errorf("the amendment inherits nothing:\n%s", got)
		}
	}
}

// Display formats, formulas and saved screens are read from a killed node's directory and from its
// backup.
func TestStoredDefinitionsOpen(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "definitions")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	for _, node := range []*process{killed, restored} {
		file := filepath.Join(t.TempDir(), "catalog.json")
		must(t, "export", "-table", "t", "-catalog", file, "-addr", node.addrs["native"])
		if got, want := string(read(t, file)), string(read(t, filepath.Join(formats, "catalog.json"))); got != want {
			t.Errorf("catalog:\n%s\nwant\n%s", got, want)
		}
	}
}
