package server

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rolesOf says of every operation which roles may ask it. The table of operations must say the
// same, and so must a node.
var rolesOf = map[protocol.Op]string{
	protocol.OpHello: "read write admin monitor peer backup",
	protocol.OpPing:  "read write admin monitor peer backup",

	protocol.OpSnapshot:       "read peer",
	protocol.OpPeriod:         "read peer",
	protocol.OpRecent:         "read peer",
	protocol.OpSelectSnapshot: "read peer",
	protocol.OpSelectPeriod:   "read peer",
	protocol.OpGet:            "read peer",
	protocol.OpSearch:         "read peer",
	protocol.OpSubjects:       "read peer",
	protocol.OpTables:         "read write admin peer",
	protocol.OpValues:         "read peer",
	protocol.OpScreen:         "read peer",
	protocol.OpExplain:        "read peer",
	protocol.OpGroups:         "read peer",
	protocol.OpResolve:        "read peer",
	protocol.OpPage:           "read peer",
	protocol.OpReturns:        "read peer",
	protocol.OpBacktest:       "read peer",
	protocol.OpPanel:          "read peer",
	protocol.OpImports:        "read write peer",

	protocol.OpPut:         "write peer",
	protocol.OpDelete:      "write peer",
	protocol.OpPutSubjects: "write peer",
	protocol.OpPutTables:   "admin peer",
	protocol.OpRemove:      "write admin peer",
	protocol.OpRename:      "write peer",
	protocol.OpFeed:        "write peer",
	protocol.OpFeeds:       "read write admin monitor peer",

	protocol.OpPrepare: "read peer",
	protocol.OpExecute: "read peer",
	protocol.OpForget:  "read peer",

	protocol.OpExecuteScreen: "read peer",

	protocol.OpWatch:   "read peer",
	protocol.OpUnwatch: "read peer",
	protocol.OpAbort:   "read peer",
	protocol.OpQueries: "admin peer",
	protocol.OpCancel:  "admin peer",

	protocol.OpStats:         "read monitor peer",
	protocol.OpRequests:      "admin peer",
	protocol.OpResetCounters: "admin peer",
	protocol.OpCluster:       "read write admin monitor peer backup",
	protocol.OpRemoveMember:  "admin peer",
	protocol.OpBackup:        "admin backup",
	protocol.OpRestore:       "admin",
	protocol.OpShard:         "peer",
}

// users writes a users file with a user for each of these lines: NAME ROLES [TABLES]. It returns
// their tokens by name.
func users(t testing.TB, lines ...string) (g *auth.Guard, file string, tokens map[string]string) {
	t.Helper()
	file, tokens = filepath.Join(t.TempDir(), "users"), map[string]string{}
	for _, line := range lines {
		words := strings.Fields(line)
		n := auth.NewUser{Name: words[0], Tables: words[2:]}
		var err error
		if n.Roles, err = protocol.ParseRoles(words[1]); err == nil {
			tokens[n.Name], err = auth.Add(file, n)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	g, err := auth.Open(file, quiet())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	return g, file, tokens
}

// as connects with credentials and returns the answer to HELLO.
func as(t testing.TB, n *Node, credentials string) (*peer, reply) {
	t.Helper()
	p := dial(t, n)
	h := hello()
	h.Token = credentials
	p.send(p.frame(protocol.OpHello, h))
	return p, p.read()
}

func TestEveryOperationAsksForItsRoles(t *testing.T) {
	roles := strings.Split(protocol.AllRoles.String(), ",")
	var lines []string
	for _, role := range roles {
		lines = append(lines, role+" "+role)
	}
	o := memory()
	var tokens map[string]string
	o.Guard, _, tokens = users(t, lines...)
	n, _ := startNode(t, o)
	for _, role := range roles {
		p, greeted := as(t, n, tokens[role])
		if greeted.err != nil {
			t.Fatalf("%s: %v", role, greeted.err)
		}
		for op := range protocol.MaxOp + 1 {
			if !op.Operation().Spoken() {
				continue
			}
			allowed, listed := rolesOf[op]
			if !listed {
				t.Fatalf("%s has no row in rolesOf: who may ask it?", op)
			}
			may := strings.Contains(" "+allowed+" ", " "+role+" ")
			if bit, err := protocol.ParseRoles(role); err != nil || op.Operation().Takes(bit) != may {
				t.Errorf("the table of operations says of %s and %s: %t (%v)", op, role, !may, err)
			}
			if op == protocol.OpHello {
				continue
			}
			p := p
			if op == protocol.OpPanel { // it has several responses
				p, _ = as(t, n, tokens[role])
			}
			r := p.ask(op, op.Operation().Request())
			if (r.h.Code == protocol.CodeForbidden) == may || r.h.Code == protocol.CodeUnauthenticated {
				t.Errorf("%s by %s is answered %v: %v", op, role, r.h.Code, r.err)
			}
		}
	}
}

func TestWhatARequestSaysCounts(t *testing.T) {
	o := memory()
	var tokens map[string]string
	o.Guard, _, tokens = users(t, "writer write", "admin admin", "narrow read,write finance", "first read,write 1",
		"other read,write prices", "peer peer")
	n, _ := startNode(t, o)
	ids := protocol.View{IDs: []string{"operating_income"}}
	named := protocol.View{Table: "finance", IDs: ids.IDs}
	snapshot := func(v protocol.View) *protocol.Snapshot {
		return &protocol.Snapshot{View: v, Subjects: []string{subject(0)}}
	}
	prepare := func(q protocol.Query) *protocol.Prepare { return &protocol.Prepare{Op: q.Op(), Query: q.AppendTo(nil)} }
	remove := func(kind protocol.RemoveKind, table string) *protocol.Remove {
		return &protocol.Remove{Kind: kind, Table: table, Indicator: "eps", Subjects: []string{subject(1)}, Dry: true}
	}
	for _, c := range []struct {
		op      protocol.Op
		m       protocol.Message
		allowed string
	}{
		{protocol.OpSnapshot, snapshot(ids), "narrow first peer"},
		{protocol.OpSnapshot, snapshot(named), "narrow first peer"},
		{protocol.OpPrepare, prepare(snapshot(ids)), "narrow first peer"},
		{protocol.OpPrepare, prepare(snapshot(named)), "narrow first peer"},
		{protocol.OpPeriod, &protocol.Period{View: named, Subjects: []string{subject(0)}}, "narrow first peer"},
		{protocol.OpGet, &protocol.Get{Subject: subject(0)}, "narrow first peer"},
		{protocol.OpSearch, &protocol.Search{Table: "finance"}, "narrow first peer"},
		{protocol.OpPut, &protocol.Put{Table: "finance"}, "writer narrow first peer"},
		{protocol.OpPut, &protocol.Put{}, "writer narrow first peer"},
		{protocol.OpDelete, &protocol.Delete{Table: "finance"}, "writer narrow first peer"},
		{protocol.OpPutSubjects, &protocol.PutSubjects{}, "writer peer"},
		{protocol.OpRename, &protocol.Rename{Dry: true}, "writer peer"},
		{protocol.OpFeed, &protocol.FeedWrite{Put: protocol.Put{Table: "finance"}}, "writer narrow first peer"},
		{protocol.OpFeed, &protocol.FeedWrite{}, "writer peer"},
		{protocol.OpFeed, &protocol.FeedWrite{Put: protocol.Put{Table: "finance"}, Subjects: make([]protocol.SubjectUpdate, 1)}, "writer peer"},
		{protocol.OpFeeds, protocol.Empty{}, "writer admin narrow first other peer"},
		{protocol.OpImports, protocol.Empty{}, "writer peer"},
		{protocol.OpTables, protocol.Empty{}, "writer admin narrow first other peer"},
		{protocol.OpRemove, remove(protocol.RemoveReports, "finance"), "writer narrow first peer"},
		{protocol.OpRemove, remove(protocol.RemoveSubjects, ""), "writer peer"},
		{protocol.OpRemove, remove(protocol.RemoveImport, ""), "writer peer"},
		{protocol.OpRemove, &protocol.Remove{Kind: protocol.RemoveImport, Undo: true}, "writer peer"},
		{protocol.OpRemove, remove(protocol.RemoveIndicator, "finance"), "admin peer"},
		{protocol.OpRemove, remove(protocol.RemoveTable, "finance"), "admin peer"},
	} {
		for name, token := range tokens {
			p, greeted := as(t, n, token)
			if greeted.err != nil {
				t.Fatalf("%s: %v", name, greeted.err)
			}
			r := p.ask(c.op, c.m)
			if may := strings.Contains(" "+c.allowed+" ", " "+name+" "); (r.h.Code == protocol.CodeForbidden) == may {
				t.Errorf("%s %+v by %s: %v %v", c.op, c.m, name, r.h.Code, r.err)
			}
			p.alive() // who is refused stays connected
		}
	}
}

func TestNobodyComesInWithoutCredentials(t *testing.T) {
	o := memory()
	o.Limits.HelloTimeout = time.Minute // it includes hashing a password, which is slow on a busy machine
	file := ""
	var tokens map[string]string
	o.Guard, file, tokens = users(t, "reader read")
	if _, err := auth.Add(file, auth.NewUser{Name: "alice", Roles: protocol.RoleRead, Password: "a password"}); err != nil {
		t.Fatal(err)
	}
	if err := o.Guard.Reload(); err != nil {
		t.Fatal(err)
	}
	n, _ := startNode(t, o)
	for _, wrong := range []string{"", "kt_", tokens["reader"] + "x", "alice:wrong password", "bob:a password"} {
		p, r := as(t, n, wrong)
		r.wantCode(t, protocol.CodeUnauthenticated)
		p.closed()
	}
	for _, right := range []string{tokens["reader"], "alice:a password", "alice:a password"} {
		p, r := as(t, n, right)
		if r.err != nil {
			t.Errorf("%v", r.err)
		}
		p.ask(protocol.OpSnapshot, top(1)).decode(t, &protocol.Result{})
	}

	p := dial(t, n) // what follows a HELLO whose password is being checked
	h := hello()
	h.Token = "alice:another wrong password"
	p.send(append(p.frame(protocol.OpHello, h), p.frame(protocol.OpSnapshot, top(1))...))
	for range 2 {
		r, err := p.tryRead()
		if err == nil && r.err == nil {
			t.Errorf("a request before the answer to HELLO is answered")
		}
	}
}

func TestUsersThatAreRemovedAreOut(t *testing.T) {
	o := memory()
	var file string
	var tokens map[string]string
	o.Guard, file, tokens = users(t, "gone read", "stays read")
	n, _ := startNode(t, o)
	gone, _ := as(t, n, tokens["gone"])
	stays, _ := as(t, n, tokens["stays"])
	for _, p := range []*peer{gone, stays} {
		p.ask(protocol.OpSnapshot, top(1)).decode(t, &protocol.Result{})
	}
	if err := auth.Remove(file, "gone"); err != nil {
		t.Fatal(err)
	}
	if err := o.Guard.Reload(); err != nil {
		t.Fatal(err)
	}
	gone.ask(protocol.OpSnapshot, top(1)).wantCode(t, protocol.CodeUnauthenticated)
	gone.closed()
	stays.ask(protocol.OpSnapshot, top(1)).decode(t, &protocol.Result{})
}

func TestTheAuditLogNamesTheUserOfAGateway(t *testing.T) {
	o := memory()
	var file string
	var tokens map[string]string
	_, file, tokens = users(t, "gateway peer", "writer write")
	log := &testlog.Log{}
	var err error
	if o.Guard, err = auth.Open(file, slog.New(slog.NewTextHandler(log, nil))); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(o.Guard.Close)
	n, _ := startNode(t, o)
	for name, want := range map[string]string{"gateway": "user=gateway client=", "writer": "user=writer client="} {
		p, _ := as(t, n, tokens[name])
		h := protocol.RequestHeader{Op: protocol.OpDelete, Flags: protocol.FlagUser, User: []byte("alice")}
		p.askWith(h, &protocol.Delete{Table: "finance", Subjects: []string{subject(0)}}).decode(t, &protocol.Empty{})
		_, line, found := strings.Cut(log.String(), "event=DELETE "+want)
		if line, _, _ = strings.Cut(line, "\n"); !found || strings.Contains(line, "for=alice") != (name == "gateway") {
			t.Errorf("%s: the audit log is %s", name, log)
		}
	}
}

// TestGreetingsThatWaitHoldNobodyUp holds many connections that show a wrong password against one
// that has a token.
func TestGreetingsThatWaitHoldNobodyUp(t *testing.T) {
	o := memory()
	var tokens map[string]string
	o.Guard, _, tokens = users(t, "reader read")
	n, _ := startNode(t, o)
	var waiting []*peer
	for i := range 150 {
		p := dial(t, n)
		h := hello()
		h.Token = fmt.Sprintf("reader:wrong password %d", i)
		p.send(p.frame(protocol.OpHello, h))
		waiting = append(waiting, p)
	}
	p, r := as(t, n, tokens["reader"])
	if r.err != nil {
		t.Fatal(r.err)
	}
	p.alive()
	left := 0
	for _, p := range waiting {
		if err := p.conn.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		if _, err := p.tryRead(); errors.Is(err, os.ErrDeadlineExceeded) {
			left++
		}
	}
	if left == 0 {
		t.Error("a token is answered after all passwords")
	}
}
