package members

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// modelDays is the number of days of the model. Day 0 stands for the beginning.
const modelDays = 14

var (
	modelSubjects = []string{"A", "B", "C"}
	modelGroups   = []group{{Text: "x"}, {Text: "y"}, {Kind: "j", Text: "x"}, {Kind: "j", Text: "y"}, {Kind: "k", Text: "x"}}
)

type pair struct {
	subject string
	group   group
}

// model has a flag for each day of each membership.
type model map[pair][modelDays]bool

// modelRow has no from if that is 0, and no to if that is modelDays.
type modelRow struct {
	pair
	from, to int
}

// apply follows docs/internals/spec/semantics.md, rule 40, day by day. It reports whether the
// rows are ambiguous; the model is then invalid.
func (m model) apply(rows []modelRow, o Options) (ambiguous bool) {
	for p, stored := range m {
		var in [modelDays]bool
		first, groupHasDays, listedWithoutDays := modelDays, false, false
		for _, r := range rows {
			hasDays := r.from > 0 || r.to < modelDays
			if r.group == p.group {
				first, groupHasDays = min(first, r.from), groupHasDays || hasDays
			}
			if r.pair != p {
				continue
			}
			listedWithoutDays = listedWithoutDays || !hasDays
			from := r.from
			for d := 1; d < r.to && r.from == 0 && r.to < modelDays && !o.Mirror && !o.Replace; d++ {
				if stored[d] && !stored[d-1] {
					from = d
				}
			}
			for d := from; d < r.to; d++ {
				in[d] = true
			}
		}
		dated := slices.Contains(stored[:], true) && slices.Contains(stored[:], false)
		if dated && !o.Replace && (listedWithoutDays || o.Mirror && first < modelDays && !groupHasDays) {
			ambiguous = ambiguous || listedWithoutDays != stored[modelDays-1]
			continue
		}
		whole := o.Replace && (slices.Contains(in[:], true) || o.Mirror && first < modelDays)
		result, ended := in, false
		for d := range modelDays {
			ended = stored[d] && (ended || d > 0 && in[d-1] && !in[d])
			result[d] = in[d] || stored[d] && !ended && !whole && (!o.Mirror || d < first)
		}
		m[p] = result
	}
	return ambiguous
}

// observe queries the memberships and the names on every day.
func (n *node) observe() (m model, names string) {
	m = model{}
	for _, key := range modelSubjects {
		for _, g := range modelGroups {
			m[pair{key, g}] = [modelDays]bool{}
		}
	}
	for d := range modelDays {
		for _, s := range n.list(protocol.ListSubjects{At: protocol.At(dayAt(d))}).Subjects {
			if s.Name != s.Key || s.FiscalYearEnd != 0 {
				names += fmt.Sprintln(d, s.Key, s.Name, s.FiscalYearEnd)
			}
			for _, g := range modelGroups {
				days := m[pair{s.Key, g}]
				days[d] = slices.Contains(s.Tags, g) || g.Kind == "" && slices.Contains(s.Topics, g.Text)
				m[pair{s.Key, g}] = days
			}
		}
	}
	return m, names
}

// needless returns the lists that a dated version sets without changing them.
func (n *node) needless() (found []string) {
	last := map[string][]string{}
	for _, v := range n.list(protocol.ListSubjects{History: true}).History {
		for _, kind := range []string{topicKind, "j", "k"} {
			if texts, set := (*version)(&v).list(kind); set {
				if v.Effective.Given && slices.Equal(texts, last[v.Subject+kind]) {
					found = append(found, fmt.Sprint(v.Subject, kind, v.Effective))
				}
				last[v.Subject+kind] = texts
			}
		}
	}
	return found
}

func randomUpdate(r *rand.Rand) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Set: protocol.SubjectField(r.Uint32()) & protocol.DatedFields,
		Subject: protocol.Subject{Key: modelSubjects[r.IntN(2)], Name: fmt.Sprint(r.IntN(9)), FiscalYearEnd: uint8(r.IntN(13))}}
	if r.IntN(4) > 0 {
		u.Effective = protocol.At(dayAt(1 + r.IntN(modelDays-1)))
	}
	for _, g := range append([]group{{Kind: "k"}}, modelGroups...) {
		switch {
		case r.IntN(2) == 0:
		case g.Kind == topicKind:
			u.Topics = append(u.Topics, g.Text)
		default:
			u.Tags = append(u.Tags, g)
		}
	}
	return u
}

func randomRows(r *rand.Rand) (rows []modelRow, csv string) {
	csv = "subject,topic,tag.j,tag.k,from,to\n"
	cell := func(day int) string {
		if day == 0 || day == modelDays {
			return ""
		}
		return times.Format(dayAt(day))
	}
	for range 1 + r.IntN(12) {
		row := modelRow{pair: pair{modelSubjects[r.IntN(3)], modelGroups[r.IntN(len(modelGroups))]}, from: max(0, r.IntN(modelDays+3)-3)}
		row.to = min(modelDays, row.from+1+r.IntN(1+r.IntN(2*modelDays)))
		texts := map[string]string{row.group.Kind: row.group.Text}
		csv += fmt.Sprintf("%s,%s,%s,%s,%s,%s\n", row.subject, texts[""], texts["j"], texts["k"], cell(row.from), cell(row.to))
		rows = append(rows, row)
	}
	return rows, csv
}

func TestImportsMatchTheModelAndCanBeUndone(t *testing.T) {
	for seed := range uint64(150) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r, n := rand.New(rand.NewPCG(seed, 0)), newNode(t)
			for range r.IntN(16) {
				n.update(randomUpdate(r))
			}
			checkImports(t, n, r, 6)
		})
	}
}

// checkImports checks some imports, and undoes them in reverse order.
func checkImports(t *testing.T, n *node, r *rand.Rand, count int) {
	before, needless := n.dump(), n.needless()
	want, names := n.observe()
	rows, csv := randomRows(r)
	o := Options{Mirror: r.IntN(4) == 0, Replace: r.IntN(4) == 0, Yes: true, MaxRequest: r.IntN(2) * 120}
	ambiguous := want.apply(rows, o)
	_, err := n.load(csv, o)
	if ambiguous {
		if !errors.Is(err, ErrAmbiguous) || n.writes > 0 {
			t.Fatalf("%+v of\n%sinto\n%shas %d writes: %v", o, csv, before, n.writes, err)
		}
		checkImports(t, n, r, count)
		return
	}
	must(t, err)
	id, wrote := n.id, n.writes > 0
	if got, gotNames := n.observe(); !maps.Equal(got, want) || gotNames != names {
		t.Fatalf("%+v of\n%sinto\n%sgave\n%swant %v", o, csv, before, n.dump(), want)
	}
	for _, list := range n.needless() {
		if !slices.Contains(needless, list) {
			t.Fatalf("the needless list %s is left by\n%sin\n%s", list, csv, n.dump())
		}
	}
	if sum, err := n.load(csv, o); err != nil || n.writes+sum.New+sum.Changed+sum.Removed.N > 0 {
		t.Fatalf("a repeat has %d writes: %+v, %v", n.writes, sum, err)
	}
	if count > 1 {
		checkImports(t, n, r, count-1)
	}
	if wrote {
		n.undo(id)
	}
	if got := n.dump(); got != before {
		t.Fatalf("the undo of\n%sgave\n%swant\n%s", csv, got, before)
	}
}
