package members

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// linkOwner returns one of two owners of the model's groups.
func (n *node) linkOwner(number int) *Owner {
	return &Owner{Name: fmt.Sprint("f", number), Others: []string{fmt.Sprint("f", 1-number)}, Links: true, MaxRequest: 500,
		Mapped: protocol.SubjectUpdate{Set: ListFields, Subject: protocol.Subject{Tags: []protocol.Tag{{Kind: "j"}, {Kind: "k"}}}},
		Subjects: func(_ context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
			return n.engine.Subjects(q, l)
		}}
}

// own makes at most limit writes for some rows, and returns how many are needed.
func (n *node) own(o *Owner, rows []modelRow, all bool, limit int) int {
	bySubject := map[string][]Row{"A": nil, "B": nil, "C": nil}
	for _, r := range rows {
		row := Row{From: protocol.At(int64(r.from) * protocol.SecondsPerDay), To: protocol.At(int64(r.to) * protocol.SecondsPerDay)}
		row.From.Given, row.To.Given = r.from > 0, r.to < modelDays
		if r.group.Kind == topicKind {
			row.Topics = []string{r.group.Text}
		} else {
			row.Tags = []protocol.Tag{r.group}
		}
		bySubject[r.subject] = append(bySubject[r.subject], row)
	}
	d, err := o.Compare(n.t.Context(), bySubject, all)
	if err != nil || len(d.Rejected) > 0 {
		n.t.Fatal(err, d)
	}
	for _, updates := range d.Writes[:min(limit, len(d.Writes))] {
		must(n.t, n.write(&protocol.PutSubjects{Subjects: updates}))
	}
	return len(d.Writes)
}

func randomLinks(random *rand.Rand) (rows []modelRow) {
	for range random.IntN(14) {
		from := random.IntN(modelDays)
		rows = append(rows, modelRow{pair{modelSubjects[random.IntN(3)], modelGroups[random.IntN(5)]}, from, from + 1 + random.IntN(modelDays-from)})
	}
	return rows
}

func TestOwnersGiveTheUnionDespiteCrashes(t *testing.T) {
	n, random := newNode(t), rand.New(rand.NewPCG(1, 2))
	for _, key := range modelSubjects {
		n.update(protocol.SubjectUpdate{Set: protocol.FieldTopics, Subject: protocol.Subject{Key: key, Topics: []string{"imported"}}})
	}
	var rows [2][]modelRow
	for round := range 120 {
		who := random.IntN(2)
		n.own(n.linkOwner(who), randomLinks(random), true, random.IntN(5))
		rows[who] = randomLinks(random)
		n.own(n.linkOwner(who), rows[who], round%2 == 0, 1000)
		if writes := n.own(n.linkOwner(0), rows[0], true, 0) + n.own(n.linkOwner(1), rows[1], true, 0); writes > 0 {
			t.Fatalf("round %d: %d writes remain:\n%s", round, writes, n.dump())
		}
		for day := range modelDays {
			for _, s := range n.list(protocol.ListSubjects{At: protocol.At(int64(day) * protocol.SecondsPerDay)}).Subjects {
				has := storedGroups{}
				has.addLists(s.Topics, s.Tags)
				for _, g := range modelGroups {
					want := slices.ContainsFunc(slices.Concat(rows[:]...), func(r modelRow) bool { return r.pair == pair{s.Key, g} && r.from <= day && day < r.to })
					if has[g] != want || !has[group{Text: "imported"}] {
						t.Fatalf("round %d, day %d: %v, want %v to be %t", round, day, *s, g, want)
					}
				}
			}
		}
	}
}
