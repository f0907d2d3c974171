package e2e_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const eveningQuote = "subject,report_date,close\nus:A,2024-01-09T19:30:00-05:00,101\n"

func checkEveningQuote(t *testing.T, addr string) {
	t.Helper()
	if got := must(t, "screen", "-table", "px", "-columns", "close", "-at", "2024-01-09", "-o", "csv", "-addr", addr); !strings.HasSuffix(got, ",101\n") {
		t.Errorf("9 January:\n%s", got)
	}
	if got := must(t, "catalog", "list", "-o", "csv", "-addr", addr); !strings.Contains(got, ",America/New_York,") {
		t.Errorf("the catalog:\n%s", got)
	}
}

// The test runs the commands that the error names.
func TestRemedyOfARejectedMarketZone(t *testing.T) {
	t.Parallel()
	dir, addr := t.TempDir(), start(t, t.TempDir()).addrs["native"]
	must(t, "import", fileIn(t, dir, "px.csv", eveningQuote), "-table", "px", "-create", "-cadence", "day", "-addr", addr)
	set := []string{"catalog", "set", "-table", "px", "-market-zone", "America/New_York", "-addr", addr}
	status, _, errs := run(t, set...)
	commands := regexp.MustCompile(`\(kamaitachi ([^)]+)\)`).FindAllStringSubmatch(errs, -1)
	if status != 1 || len(commands) != 2 || strings.Contains(errs, "delete") || strings.Contains(must(t, "catalog", "list", "-o", "csv", "-addr", addr), "America/New_York") {
		t.Fatalf("status %d: %s", status, errs)
	}
	if !strings.Contains(errs, "exactly 00:00:00Z") {
		t.Errorf("the error does not say what a copy cannot repair: %s", errs)
	}
	command := func(i int) []string {
		return append(strings.Fields(strings.NewReplacer(`"`, "", "copy.csv", filepath.Join(dir, "copy.csv")).Replace(commands[i][1])), "-addr", addr)
	}
	wantOutput(t, 1, "is not a midnight in the zone", command(0)...)
	must(t, command(1)...)
	addr = start(t, t.TempDir()).addrs["native"] // The new table can have the same name there.
	must(t, "import", filepath.Join(dir, "copy.csv"), "-table", "px", "-create", "-market-zone", "America/New_York", "-addr", addr)
	checkEveningQuote(t, addr)
}

// The market zone is read from a killed node's directory and from its backup.
func TestStoredMarketZoneOpens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "market-zone")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	checkEveningQuote(t, killed.addrs["native"])
	checkEveningQuote(t, restored.addrs["native"])
}

// Two nodes accept a put and a zone at once. Either the put is converted, or the zone is rejected.
func TestPutRacesWithAMarketZoneOnJetStream(t *testing.T) {
	t.Parallel()
	s := openShardedNodes(natstest.Start(t, 1), 2)
	defer s.Close()
	const day, evening = 1704758400, 1704846600 // 9 January 2024, and 19:30 of it in New York
	for round := range 20 {
		name, placement := fmt.Sprint("px", round), []protocol.Placement{protocol.PlacementSplit, protocol.PlacementEverywhere}[round%2]
		table := protocol.Table{Name: name, Cadence: protocol.CadenceDay, Placement: placement, Indicators: []protocol.Indicator{{ID: "close"}}}
		if _, err := s.nodes[1].PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
			t.Fatal(err)
		}
		zoned := make(chan error, 1)
		go func() {
			_, err := s.nodes[0].PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: name, MarketZone: "America/New_York"}}})
			zoned <- err
		}()
		time.Sleep(time.Duration(round*round) * 50 * time.Microsecond)
		_, put := s.nodes[1].Put(t.Context(), &protocol.Put{Table: name, Reports: []protocol.Report{{Subject: name, ReportDate: evening, Values: []float64{1}}}})
		want, rejection := int64(day), <-zoned
		if errors.Is(rejection, protocol.ErrBadRequest) {
			want, rejection = evening, nil
		}
		var r protocol.Result
		if err := errors.Join(put, rejection, s.nodes[1].Query(t.Context(), &protocol.Get{Table: name, Subject: name}, &r)); err != nil {
			t.Fatal(err)
		}
		span := protocol.Range{From: protocol.At(evening), To: protocol.At(evening)}
		removed, err := s.nodes[0].Remove(t.Context(), &protocol.Remove{Kind: protocol.RemoveReports, Table: name, AllSubjects: true, Range: span, Dry: round%4 < 2})
		if got := r.Heads[0].ReportDate; got != want || removed.Reports != 1 || err != nil {
			t.Errorf("round %d: stored at %d, want %d; removed %d reports: %v", round, got, want, removed.Reports, err)
		}
	}
}
