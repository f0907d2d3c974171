package cli

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// crowd is more subjects than one response can hold.
const crowd = protocol.MaxLimit + 50

// openCrowd opens a node with crowd subjects. Subject i has a tag of its own, and the value i at
// the ends of 2022 and 2023. The subject "long" has more reports than a recent query returns.
// They reach the present, so the crowd is overdue in a screen without a date.
func openCrowd(t *testing.T) (env []string) {
	t.Helper()
	var csv strings.Builder
	csv.WriteString("subject,report_date,topics,tag.own,profit\n")
	for i := range crowd {
		fmt.Fprintf(&csv, "c:%05[1]d,2022-12-31,crowd,t%05[1]d,%[1]d\nc:%05[1]d,2023-12-31,crowd,t%05[1]d,%[1]d\n", i)
	}
	for i := range protocol.MaxRecentLimit + 1 {
		fmt.Fprintf(&csv, "long,%d-12-31,,,%d\n", 3000-i, i)
	}
	env = []string{addrVariable + "=" + openMarket(t).Addr().String()}
	outputOf(t, env, "import", tempFile(t, "crowd.csv", csv.String()))
	return env
}

// numbered formats the numbers from first up to, but not including, end.
func numbered(format string, first, end int) (lines []string) {
	for i := first; i < end; i++ {
		lines = append(lines, fmt.Sprintf(format, i))
	}
	return lines
}

func TestCommandsFetchAllPages(t *testing.T) {
	env := openCrowd(t)
	const (
		ranked  = " -topic crowd -ids profit -field profit -order asc"
		screen  = "screen -topic crowd -fresh none -columns profit,topic"
		ofYear  = "c:%05[1]d,c:%05[1]d,YEAR-12-31,0408,,,YEAR,%[1]d"
		screens = "c:%05[1]d,c:%05[1]d,%[1]d,crowd"
	)
	of2022, of2023 := strings.ReplaceAll(ofYear, "YEAR", "2022"), strings.ReplaceAll(ofYear, "YEAR", "2023")
	for args, want := range map[string][]string{
		screen + " -limit -1":              numbered(screens, 0, crowd),
		screen + " -limit -1 -offset 50":   numbered(screens, 50, crowd),
		screen + " -limit 10020 -offset 7": numbered(screens, 7, 10027),
		screen + " -limit -1 -at 2021,2022,2023 -known-at latest": slices.Concat(
			numbered("2022-12-31,"+screens, 0, crowd), numbered("2023-12-31,"+screens, 0, crowd)),
		`groups -topic crowd -fresh none -by tag("own") -columns top=max(profit) -limit -1`: numbered("t%05[1]d,%[1]d", 0, crowd),
		"query snapshot -limit -1" + ranked:                                                 numbered(of2023, 0, crowd),
		"query select -kind own -limit 10001 -offset 2" + ranked:                            numbered(of2023, 2, 10003),
		"query select -kind own -period -limit -1" + ranked:                                 slices.Concat(numbered(of2023, 0, crowd), numbered(of2022, 0, crowd)),
		"query subjects -topic crowd -limit -1":                                             numbered("c:%05[1]d,c:%05[1]d,213001,,stock,crowd,own=t%05[1]d,", 0, crowd),
		"query tags -kind own -after t00009 -limit -1":                                      numbered("t%05d,1", 10, crowd),
	} {
		got := strings.Split(strings.TrimSpace(outputOf(t, env, strings.Fields(args+" -o csv")...)), "\n")[1:]
		if len(got) != len(want) {
			t.Errorf("%s: %d rows, want %d", args, len(got), len(want))
			continue
		}
		for i := range got {
			if got[i] != want[i] {
				t.Errorf("%s: row %d is %q, want %q", args, i, got[i], want[i])
				break
			}
		}
	}
	out := outputOf(t, env, strings.Fields("query recent -subjects long -ids profit -limit -1 -o ndjson")...)
	if got := strings.Count(out, "\n"); got != protocol.MaxRecentLimit+1 {
		t.Errorf("recent: %d reports, want %d", got, protocol.MaxRecentLimit+1)
	}
	var o, e bytes.Buffer
	s := Streams{In: strings.NewReader(screen + " -limit -1 -o ndjson\n"), Out: &o, Err: &e, Env: env}
	if status, got := Main([]string{"shell"}, s), strings.Count(o.String(), "\n"); status != 0 || got != crowd {
		t.Errorf("shell: status %d, %d rows, want %d: %s", status, got, crowd, &e)
	}
}

func TestAllRowsAreFetchedUnderSteadyWrites(t *testing.T) {
	env := openCrowd(t)
	// Each write moves one subject from one end of the ranking to the other.
	files := []string{tempFile(t, "up.csv", "subject,report_date,profit\nc:00000,2023-12-31,1e9\n"),
		tempFile(t, "down.csv", "subject,report_date,profit\nc:00000,2023-12-31,-1\n")}
	var stop atomic.Bool
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop.Store(true)
	writer.Go(func() {
		for i := 0; !stop.Load(); i++ {
			var out bytes.Buffer
			if Main([]string{"import", files[i%2]}, Streams{Out: &out, Err: &out, Env: env}) != 0 {
				t.Errorf("import: %s", &out)
				return
			}
		}
	})
	for range 5 {
		rows := strings.Fields(outputOf(t, env, strings.Fields("screen -topic crowd -fresh none -columns topic -sort profit -limit -1 -o csv")...))[1:]
		if slices.Sort(rows); !slices.Equal(rows, numbered("c:%05[1]d,c:%05[1]d,crowd", 0, crowd)) {
			t.Fatalf("%d rows, want each of %d subjects once", len(rows), crowd)
		}
	}
}

func TestFetchStartsOverThreeTimes(t *testing.T) {
	for writes := range maxRestarts + 2 {
		index, attempts := uint64(7), 0
		got, err := atOneIndex(func(p *pager) (indexes []uint64, err error) {
			attempts++
			done := 0
			_, err = paging[protocol.Result]{limit: protocol.All, seek: func(n, _ int, _ *protocol.Result) { done = n },
				more: func(*protocol.Result) bool { return done == 0 },
			}.byOffset(p, func(r *protocol.Result, _ client.CallOption) error {
				if done > 0 && p.index != index {
					t.Errorf("a later page requests index %d, want %d", p.index, index)
				}
				if done > 0 && attempts <= writes {
					index++
				}
				indexes = append(indexes, index)
				r.Applied = index
				return nil
			})
			return indexes, err
		})
		if writes > 3 {
			if !errors.Is(err, errDataChanged) || attempts != 4 {
				t.Errorf("%d writes: %v after %d attempts, want a failure after 4", writes, err, attempts)
			}
		} else if err != nil || attempts != writes+1 || !slices.Equal(got, []uint64{index, index}) {
			t.Errorf("%d writes: pages at %v after %d attempts: %v", writes, got, attempts, err)
		}
	}
}
