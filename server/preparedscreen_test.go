package server

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// prepareScreen prepares a screen and returns the reply.
func (p *peer) prepareScreen(q *protocol.Screen) reply {
	p.t.Helper()
	return p.ask(protocol.OpPrepare, &protocol.Prepare{Op: protocol.OpScreen, Query: q.AppendTo(nil)})
}

func TestAPreparedScreenIsAnsweredAsTheScreenThatItThenIs(t *testing.T) {
	n, _ := startNode(t, memory())
	p := connect(t, n)
	screen := func(where, column string) *protocol.Screen {
		return &protocol.Screen{Topic: "all", Where: where, Columns: []protocol.ScreenColumn{{As: "x", Of: column}}, Sort: []protocol.ScreenKey{{Of: "x + 0"}}}
	}
	var h protocol.Handle
	p.prepareScreen(screen(`assets > 100 and name != "b"`, "assets - 1")).decode(t, &h)
	dated := screen(`assets > 300 and name != "`+subject(5)+`"`, "assets - 2")
	dated.At, dated.Offset, dated.Limit = protocol.At(day(2022)), 1, 3
	for _, c := range []struct {
		change protocol.ScreenChange
		then   *protocol.Screen
	}{
		{protocol.ScreenChange{}, screen(`assets > 100 and name != "b"`, "assets - 1")},
		{protocol.ScreenChange{Numbers: []float64{protocol.Missing, protocol.Missing, 5}}, screen(`assets > 100 and name != "b"`, "assets - 5")},
		{protocol.ScreenChange{Numbers: []float64{300, 0, 2}, Texts: []string{subject(5)}, At: dated.At, Offset: protocol.Some(1), Limit: protocol.Some(3)}, dated},
		{protocol.ScreenChange{}, screen(`assets > 100 and name != "b"`, "assets - 1")},
	} {
		var want, got protocol.ScreenResult
		p.ask(protocol.OpScreen, c.then).decode(t, &want)
		p.ask(protocol.OpExecuteScreen, &protocol.ExecuteScreen{Handle: h.Number, ScreenChange: c.change}).decode(t, &got)
		if diff := cmp.Diff(fmt.Sprint(want), fmt.Sprint(got)); diff != "" || len(want.Rows) == 0 {
			t.Errorf("%+v: %d rows, and the answers differ:\n%s", c.change, len(want.Rows), diff)
		}
	}
}

// A screen compiles to many times the memory of its text, which counts against the client's limit.
func TestPreparedScreensCountWithWhatTheyCompileTo(t *testing.T) {
	o := memory()
	o.Limits.MaxPreparedBytes = 1 << 18 // over ten times the text of all screens below
	n, _ := startNode(t, o)
	p := connect(t, n)
	long := func(i int) *protocol.Screen {
		where := fmt.Sprintf("sum(assets * assets - round(assets, %d), 400q)", i)
		for k := range 50 {
			where += fmt.Sprintf("+sum(-assets,%dq)", k+2)
		}
		return &protocol.Screen{Topic: "all", Where: where + " > 1"}
	}
	for i := range 15 {
		if r := p.prepareScreen(long(i)); r.h.Code == protocol.CodeOverloaded {
			return
		}
	}
	t.Error("a connection prepares as many as it likes")
}

func TestWhatNoPreparedScreenHasIsRefused(t *testing.T) {
	o := memory()
	o.Limits.MaxPrepared = 2
	n, _ := startNode(t, o)
	p := connect(t, n)
	p.prepareScreen(&protocol.Screen{Topic: "all", Where: "nope > 1"}).wantMessage(t, protocol.CodeBadRequest, `found "nope"`)
	p.prepareScreen(&protocol.Screen{Topic: "nope"}).wantCode(t, protocol.CodeNotFound)
	var screen protocol.Handle
	p.prepareScreen(&protocol.Screen{Topic: "all", Where: "assets > 1"}).decode(t, &screen)
	query := p.handle(top(3))
	p.prepareScreen(&protocol.Screen{}).wantMessage(t, protocol.CodeOverloaded, "the limit is 2; FORGET one")
	for says, c := range map[string]protocol.ScreenChange{
		"found 2 numbers and 0 texts, expected at most 1 and 0": {Numbers: []float64{1, 2}},
		"found 0 numbers and 1 texts":                           {Texts: []string{"x"}},
		"universe_at: found 3":                                  {Whose: 3},
		"known: allowed only in a screen at many dates":         {Known: protocol.KnownLatest},
		`known_at: expected "at"`:                               {Dates: []int64{1}, Known: protocol.KnownByDay},
		"at: not allowed in a screen at many dates":             {Dates: []int64{1}, At: protocol.At(1), Known: protocol.KnownLatest},
		"limit": {Limit: protocol.Some(-7)},
	} {
		p.ask(protocol.OpExecuteScreen, &protocol.ExecuteScreen{Handle: screen.Number, ScreenChange: c}).wantMessage(t, protocol.CodeBadRequest, says)
	}
	p.ask(protocol.OpExecute, &protocol.Execute{Handle: screen.Number}).wantMessage(t, protocol.CodeBadRequest, "run it with EXECUTE_SCREEN")
	p.ask(protocol.OpExecuteScreen, &protocol.ExecuteScreen{Handle: query}).wantMessage(t, protocol.CodeBadRequest, "belongs to a SNAPSHOT: run it with EXECUTE")
	p.ask(protocol.OpForget, &protocol.Handle{Number: screen.Number}).decode(t, &protocol.Empty{})
	p.ask(protocol.OpExecuteScreen, &protocol.ExecuteScreen{Handle: screen.Number}).wantCode(t, protocol.CodeUnknownHandle)
}
