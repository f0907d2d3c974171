package files

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLateKeyMeansTheSameAsInAFile(t *testing.T) {
	first, word := tick("X", "2024", `"a":1`), tick("Z", "2024", `"a":3,"Name":"Acme"`)
	null, number := tick("Y", "2024", `"a":2,"Name":null`), tick("Y", "2024", `"a":2,"Name":360`)
	sample := strings.Repeat(tick(strings.Repeat("S", 60), "2024", `"a":1`), 500)
	for name, c := range map[string]struct {
		needsCreate bool
		parts       []string
	}{
		"null first":         {false, []string{first, null, first, word}},
		"number first":       {false, []string{first, number, tick("W", "2024", `"b":1`), word}},
		"text first":         {false, []string{first, word, number}},
		"only nulls at last": {false, []string{first, `{"b":null}` + "\n"}},
		"only numbers":       {true, []string{first, number, number}},
		"text after sample":  {true, []string{first, sample, word, number}},
		"sample in between":  {true, []string{first, number, sample, word}},
		"nested on its line": {true, []string{first + tick("Y", "2024", "\"q\":\n{\"b\":1}\n")}},
	} {
		for _, create := range []bool{true, c.needsCreate} {
			synctest.Test(t, func(t *testing.T) {
				var stored [2]map[string]string
				for i := range stored {
					p := importPipe(t.Context(), t, tickWords, func(o *pipeOptions) { o.source.Create, o.source.Live = create, i == 0 })
					p.send(t, time.Minute, c.parts...)
					maps.DeleteFunc(p.cells, func(cell, v string) bool { return v == "cleared" && strings.HasSuffix(cell, ".Name") })
					stored[i] = p.cells
				}
				if !maps.Equal(stored[0], stored[1]) {
					t.Errorf("%s, create %t: stored %v, want %v", name, create, stored[0], stored[1])
				}
			})
		}
	}
}

func TestPipeWarnsOfDoubtfulKeys(t *testing.T) {
	first := tick("X", "2024", `"a":1`)
	for input, warning := range map[string]string{
		tick("Y", "2024", `"Name":null`):                         `line 2: column "Name"`,
		tick("Y", "2024", `"Name":"Acme"`):                       "",
		tick("Y", "never", `"z":1`):                              `["z"]`,
		tick("Y", "never", `"z":1`) + tick("Y", "2024", `"z":1`): "",
		tick("Y", "2024", `"z":null`):                            "",
	} {
		synctest.Test(t, func(t *testing.T) {
			p := importPipe(t.Context(), t, tickWords, func(o *pipeOptions) { o.source.Create = true })
			p.send(t, time.Second, first, input, first)
			p.expectWarning(t, warning)
		})
	}
}
