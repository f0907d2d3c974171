package logkeys

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/slogtest"
)

// inline resolves to a group, as the value of a library may.
type inline struct{}

func (inline) LogValue() slog.Value { return slog.GroupValue(slog.Int("a", 2), slog.Int("a", 3)) }

func TestNoKeyIsRepeatedAndNoValueIsLost(t *testing.T) {
	for _, c := range []struct {
		log        func(*slog.Logger)
		text, json string
	}{
		{func(l *slog.Logger) { l.Info("m", "a", 1, "b", []int{2}) }, "a=1 b=[2]", `"a":1,"b":[2]`},
		{func(l *slog.Logger) { l.Info("m", "time", 1, "level", 2, "msg", 3) }, "time_2=1 level_2=2 msg_2=3", `"time_2":1,"level_2":2,"msg_2":3`},
		{func(l *slog.Logger) { l.Info("m", "a", 1, "a", 2, "a_2", 3, "a", 4) }, "a=1 a_2=2 a_2_2=3 a_3=4", `"a":1,"a_2":2,"a_2_2":3,"a_3":4`},
		{func(l *slog.Logger) { l.With("a", 1).With("a", 2).Info("m", "a", 3) }, "a=1 a_2=2 a_3=3", `"a":1,"a_2":2,"a_3":3`},
		{func(l *slog.Logger) { l.With("a", 1); l.WithGroup("a"); l.Info("m", "a", 2) }, "a=2", `"a":2`},
		{func(l *slog.Logger) { l.With("g", 1).WithGroup("g").Info("m", "time", 2) }, "g=1 g_2.time=2", `"g":1,"g_2":{"time":2}`},
		{func(l *slog.Logger) { l.Info("m", "a", 1, "", inline{}) }, "a=1 a_2=2 a_3=3", `"a":1,"a_2":2,"a_3":3`},
		{func(l *slog.Logger) { l.Info("m", "g.a", 1, "g", inline{}) }, "g.a=1 g.a_2=2 g.a_3=3", `"g.a":1,"g":{"a_2":2,"a_3":3}`},
		{func(l *slog.Logger) { l.Info("m", slog.Attr{}, slog.Attr{}, "a", 1) }, "a=1", `"a":1`},
	} {
		var text, object strings.Builder
		c.log(NewLogger(slog.NewTextHandler(&text, nil)))
		c.log(NewLogger(slog.NewJSONHandler(&object, nil)))
		if !strings.HasSuffix(text.String(), " level=INFO msg=m "+c.text+"\n") || !strings.HasSuffix(object.String(), `"msg":"m",`+c.json+"}\n") {
			t.Errorf("want %s and %s:\n%s%s", c.text, c.json, &text, &object)
		}
	}
}

func TestHandlerKeepsTheRulesOfSlog(t *testing.T) {
	var line bytes.Buffer
	slogtest.Run(t, func(*testing.T) slog.Handler {
		line.Reset()
		return NewLogger(slog.NewJSONHandler(&line, nil)).Handler()
	}, func(t *testing.T) (object map[string]any) {
		if err := json.Unmarshal(line.Bytes(), &object); err != nil {
			t.Fatal(err)
		}
		return object
	})
}

func TestOversizedInputIsNotLoggedButAStackIs(t *testing.T) {
	var out bytes.Buffer
	name, stack := strings.Repeat("x", 100_000), strings.Repeat("main.f() main.go:1\n", 500)
	NewLogger(slog.NewJSONHandler(&out, nil)).With("user", name).Info("no table "+name,
		"error", errors.New(name), slog.Group("request", "table", name), "stack", stack)
	var line struct{ Stack string }
	if err := json.Unmarshal(out.Bytes(), &line); err != nil || line.Stack != stack || strings.Count(out.String(), "x") > 500 {
		t.Errorf("%d bytes, %v: %.600s", out.Len(), err, &out)
	}
}
