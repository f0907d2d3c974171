package cli

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// watchedNode returns a node with three subjects, and a function that sets their scores in one
// write.
func watchedNode(t *testing.T) (*server.Node, func(scores map[string]float64)) {
	n := openNode(t, nil)
	top := protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "score"}}, Sort: []protocol.ScreenKey{{Of: "score"}}, Limit: 2}
	_, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "game",
		Indicators: []protocol.Indicator{{ID: "score", Format: "0.0"}}, Screens: []protocol.SavedScreen{{Name: "top", Screen: top}}}}})
	if err != nil {
		t.Fatal(err)
	}
	set := func(scores map[string]float64) {
		var w protocol.Put
		for key, score := range scores {
			w.Reports = append(w.Reports, protocol.Report{Subject: key, Values: []float64{score}})
		}
		if _, err := n.Put(t.Context(), &w); err != nil {
			t.Fatal(err)
		}
	}
	set(map[string]float64{"a": 3, "b": 2, "c\u202e": 1})
	return n, set
}

// watchTwice runs a watch for two events, and calls change after the first line.
func watchTwice(t *testing.T, n *server.Node, change func(), args ...string) string {
	t.Helper()
	r, w := io.Pipe()
	var errs bytes.Buffer
	status := make(chan int, 1)
	go func() {
		defer w.Close()
		status <- Main(append([]string{"watch", "-addr", n.Addr().String(), "-events", "2"}, args...), Streams{Out: w, Err: &errs})
	}()
	out := bufio.NewReader(r)
	first, _ := out.ReadString('\n') // the status reports a failure
	change()
	rest, _ := io.ReadAll(out)
	if s := <-status; s != 0 {
		t.Errorf("status %d: %s", s, &errs)
	}
	return regexp.MustCompile(`"index":\d+,|\d\d:\d\d:\d\d, index \d+: `).ReplaceAllString(first+string(rest), "")
}

func TestWatchPrintsNDJSONInAPipe(t *testing.T) {
	n, set := watchedNode(t)
	got := watchTwice(t, n, func() { set(map[string]float64{"a": 0, "c\u202e": 5}) }, "score > 0", "-columns", "score", "-sort", "score", "-limit", "2")
	want := `{"event":"page","total":3,"kept":3,"universe":3,"data":[{"subject":"a","name":"a","score":3},{"subject":"b","name":"b","score":2}]}
{"event":"change","total":2,"kept":2,"universe":3,"changes":[{"subject":"a","left":true,"from":0},` +
		`{"subject":"C","entered":true,"to":0,"row":{"subject":"C","name":"C","score":5}}]}` + "\n"
	if want = strings.ReplaceAll(want, "C", "c\u202e"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestWatchPrintsTablesOfASavedScreen(t *testing.T) {
	n, set := watchedNode(t)
	got := watchTwice(t, n, func() { set(map[string]float64{"c\u202e": 5}) }, "-saved", "top", "-o", "table")
	want := `3 of 3 subjects satisfy the condition; 2 are shown

      subject  name  score
      a        a     3.0
      b        b     2.0

3 of 3 subjects satisfy the condition; 2 are shown
left: b
      subject  name  score
new   c?       c?    5.0
      a        a     3.0
`
	if want = strings.ReplaceAll(want, "?", "\ufffd"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestWatchRejectsWhatItCannotFollow(t *testing.T) {
	n, _ := watchedNode(t)
	for args, want := range map[string]string{
		"-at 2020": "-at: a watch follows the newest data", "-known-at latest": "-known-at: a watch follows", "-o csv": "want table or ndjson",
		"-events -1": "want a positive number", "-sort scoer": `did you mean "score"`, "-saved tpo": "unknown saved screen",
	} {
		status, out, err := run(t, nil, append([]string{"watch", "-addr", n.Addr().String()}, strings.Fields(args)...)...)
		if status == 0 || out != "" || !strings.Contains(err, want) {
			t.Errorf("%s: status %d, %q, %q; want %q", args, status, out, err, want)
		}
	}
}

func TestWatchShowsAStoppedFeed(t *testing.T) {
	for format, want := range map[string]string{"ndjson": `"changes":[],"stale":{"code":"feed_stopped","since":`, "table": "\nDelayed since "} {
		n, _ := watchedNode(t)
		got := watchTwice(t, n, func() {
			w := &protocol.FeedWrite{Name: "game", Cursor: "1", Put: protocol.Put{Table: "game"}, Status: protocol.FeedStatus{Error: "no access"}}
			if _, err := n.Feed(t.Context(), w); err != nil {
				t.Fatal(err)
			}
		}, "-o", format)
		if strings.Count(got, want) != 1 {
			t.Errorf("%s:\n%s", format, got)
		}
	}
}
