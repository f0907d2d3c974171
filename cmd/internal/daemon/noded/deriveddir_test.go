package noded

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// openData creates a data directory with some subjects, and leaves it open.
func openData(t *testing.T, dir string, keys ...string) *state.State {
	t.Helper()
	st, err := state.Open(dir, store.Options{Logger: slog.New(slog.DiscardHandler)}, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for i, key := range keys {
		update := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}}
		outcomes, err := st.Apply(uint64(i+1), []*protocol.Write{{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update}}}})
		if err != nil || outcomes[0] != nil {
			t.Fatal(outcomes, err)
		}
	}
	return st
}

func TestAChangedPortOrNameStartsNoEmptyNode(t *testing.T) {
	t.Chdir(t.TempDir())
	check := func(refused bool, keys string) {
		t.Helper()
		c, err := conf.Parse([]byte("[server]\n"+keys), "node.ini", conf.LoadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if err := CheckDataDir(c); (err != nil) != refused || refused && !strings.Contains(err.Error(), "quotes-8080 to serve that data") {
			t.Errorf("%q: %v", keys, err)
		}
	}
	closeData := func(st *state.State) {
		if err := st.Close(); err != nil {
			t.Fatal(err)
		}
	}
	const moved = "service_name = quotes\nport = 8081"
	check(false, moved)
	closeData(openData(t, "data/quotes-8079"))
	closeData(openData(t, "data/imported", "a"))
	running := openData(t, "data/quotes-8080", "a")
	check(false, moved)
	closeData(running)
	check(true, moved)
	check(true, "service_name = prices\nport = 8080")
	check(true, "")
	check(false, "service_name = quotes\nport = 8080")
	check(false, "service_name = quotes\nport = 8079")
	check(false, moved+"\ndata_dir = ./data/quotes-8081")
	check(false, moved+"\nmode = slave")
}
