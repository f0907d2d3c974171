package auth

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// auditDefinitions logs one line for each formula and saved screen of a write, after the fields of
// who. A definition is logged whole unless it is too long to be stored.
func (g *Guard) auditDefinitions(w *protocol.PutTables, who []any) {
	for i := range w.Tables {
		t := &w.Tables[i]
		log := func(kind, name string, deleted bool, fields [][2]string) {
			line := slices.Concat([]any{"event", "definition"}, who, []any{"table", shorten(t.Name), kind, shorten(name)})
			if deleted {
				line = append(line, "delete", true)
			}
			for _, f := range fields {
				if f[1] != "" {
					line = append(line, f[0], shortenTo(f[1], protocol.MaxSavedScreenBytes))
				}
			}
			g.log.Info("audit", line...)
		}
		for _, f := range t.Formulas {
			log("formula", f.ID, f.Delete, [][2]string{{"expression", f.Expression}, {"topic", f.Topic}, {"fresh", f.Fresh}})
		}
		for j := range t.Screens {
			s := &t.Screens[j]
			log("screen", s.Name, s.Delete, describeScreen(&s.Screen))
		}
	}
}

func describeScreen(q *protocol.Screen) [][2]string {
	var columns, keys []string
	for _, c := range q.Columns {
		if c.As != "" {
			c.Of = c.As + " = " + c.Of
		}
		columns = append(columns, c.Of)
	}
	for _, key := range q.Sort {
		if key.Order == protocol.Ascending {
			key.Of += " asc"
		}
		keys = append(keys, key.Of)
	}
	return [][2]string{{"where", q.Where}, {"among", q.Among}, {"columns", strings.Join(columns, ", ")}, {"sort", strings.Join(keys, ", ")},
		{"top_per", q.TopPer.By}, {"params", string(q.Params)}, {"topic", q.Topic}, {"fresh", q.Fresh}}
}
