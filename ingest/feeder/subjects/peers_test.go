package subjects

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// market is a cluster with the feeds a and b.
type market struct {
	cluster
	t    *testing.T
	a, b *Directory
}

func newMarket(t *testing.T, a, b Profile) *market {
	m := &market{t: t, cluster: cluster{writes: 20, byKey: map[string]*protocol.Subject{}}}
	m.a, m.b = NewDirectory("a", m.list), NewDirectory("b", m.list)
	for _, d := range []*Directory{m.a, m.b} {
		d.Profiles = func(context.Context) (map[string]Profile, error) { return map[string]Profile{"a": a, "b": b}, nil }
		d.Join(m.a, func(context.Context) error { return nil })
	}
	return m
}

func (m *market) UpdateSubjects(_ context.Context, updates []protocol.SubjectUpdate) error {
	for _, u := range updates {
		if m.byKey[u.Key] == nil {
			m.byKey[u.Key] = &protocol.Subject{Key: u.Key, Name: u.Name}
		}
		m.byKey[u.Key].Tags = slices.Concat(u.Tags, m.byKey[u.Key].Tags) // tagOf reads the first
	}
	return nil
}

// settle gives a feed rows of ID/KEY/NAME, and expects subjects of KEY/ID in a/ID in b.
func (m *market) settle(d *Directory, rows, want string) {
	m.t.Helper()
	wanted := map[string]string{}
	for row := range strings.FieldsSeq(rows) {
		cells := strings.Split(row+"/", "/")
		wanted[cells[0]] = cells[1]
		d.NoteName(cells[0], cells[2])
	}
	if err := d.Settle(m.t.Context(), m, wanted); err != nil {
		m.t.Fatal(err)
	}
	var got []string
	for _, key := range slices.Sorted(maps.Keys(m.byKey)) {
		got = append(got, fmt.Sprintf("%s/%s/%s", key, tagOf(m.byKey[key], "a_id"), tagOf(m.byKey[key], "b_id")))
		for _, each := range []*Directory{m.a, m.b} {
			if id := tagOf(m.byKey[key], each.idTag()); id != "" && each.Loaded() && each.Key(id) != key {
				m.t.Errorf("after %q, %s writes the rows of %s to %s", rows, each.feed, key, each.Key(id))
			}
		}
	}
	if strings.Join(got, " ") != want {
		m.t.Fatalf("after %q: %s, want %s", rows, got, want)
	}
}

func TestFeedsOfDifferentSubjectsKeepTheirOwn(t *testing.T) {
	named := Profile{Sets: protocol.FieldName}
	m := newMarket(t, named, named)
	m.settle(m.a, "1/X/Stock 2/Y/Other", "X/1/ Y/2/")
	m.settle(m.b, "1/X/Fund 2/F/Trust", "F//2 X/1/ X~1//1 Y/2/")
	m.settle(m.a, "1/Z 2/", "F//2 X~1//1 Y/2/ Z/1/")
	m.settle(m.b, "2/Y", "X//1 Y/2/ Y~2//2 Z/1/")
	m.settle(m.b, "3/Z/Stock", "X//1 Y/2/ Y~2//2 Z/1/3")
}

func TestFeedsOfTheSameSubjectsShareThem(t *testing.T) {
	m := newMarket(t, Profile{Sets: protocol.FieldName}, Profile{Tags: []string{"rating"}})
	m.settle(m.a, "1/X/One 2/Y/Two", "X/1/ Y/2/")
	m.settle(m.b, "7/X 8/Y", "X/1/7 Y/2/8")
	m.settle(m.a, "1/Y 2/X", "X/1/7 Y/2/8")
	m.settle(m.b, "7/Y 8/X", "X/2/8 Y/1/7")
	m.settle(m.a, "2/ 3/X/New", "X/2/8 X~3/3/ Y/1/7")
	m.settle(m.b, "8/ 9/X", "X/3/9 X~8/2/8 Y/1/7")
}

func TestAnIDKeepsItsSubjectInAnotherSpelling(t *testing.T) {
	m := newMarket(t, Profile{Equality: sqldb.IgnoresCase}, Profile{})
	m.byKey["a~AB"] = &protocol.Subject{Key: "a~AB"}
	m.settle(m.a, "ab/X", "X/ab/")
	m.settle(m.a, "ab/ Ab/Y", "Y/Ab/")
	m.settle(m.a, "Ab/Y aB/Z", "Y/Ab/ Z/aB/")
}

func TestAnUnknownIDIsSignaledOnce(t *testing.T) {
	m := newMarket(t, Profile{Equality: sqldb.IgnoresZeros}, Profile{})
	for _, step := range []struct {
		ids     string
		signals int
	}{{"7 7.0", 0}, {"8 9 8", 1}, {"8 009", 0}, {"70", 1}} {
		m.settle(m.a, "007/X", "X/007/")
		for id := range strings.FieldsSeq(step.ids) {
			m.a.Key(id)
		}
		if got := len(m.a.Unknown()); got != step.signals {
			t.Fatalf("%+v: %d signals", step, got)
		}
		for range step.signals {
			<-m.a.Unknown()
		}
	}
}
