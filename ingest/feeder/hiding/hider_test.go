package hiding

import (
	"context"
	"log/slog"
	"reflect"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// byName is a directory in which the name of a subject is its ID.
type byName struct{}

func (byName) Use(_ context.Context, use func() error) error { return use() }
func (byName) IDOf(s *protocol.Subject) string               { return s.Name }
func (byName) Equality() (exact sqldb.Equality)              { return exact }

// hiderOf returns the Hider of the feed stocks, with the peer funds.
func hiderOf(s *protocol.Subject) *Hider {
	return New(Options{Feed: "stocks", Log: slog.New(slog.DiscardHandler),
		Directory: byName{},
		Peers:     func(context.Context) ([]string, error) { return []string{"funds"}, nil },
		List: func(_ context.Context, _ *protocol.ListSubjects, l *protocol.SubjectList) error {
			l.Subjects = []*protocol.Subject{s}
			return nil
		}})
}

func TestPlanRespectsOtherOwners(t *testing.T) {
	by := func(owners ...string) []protocol.Tag { return hidden.Update("a", owners...).Tags }
	for name, c := range map[string]struct {
		id         string
		tags, want []protocol.Tag
	}{
		"of no feed":               {},
		"missing":                  {"2", by("user"), by("user", "stocks")},
		"back":                     {"1", by("stocks", "user"), by("user")},
		"moved to a peer":          {"2", []protocol.Tag{{Kind: "funds_key", Text: "a"}}, nil},
		"moved from a peer":        {"1", by("funds"), by()},
		"described by another one": {"2", []protocol.Tag{{Kind: "details_key", Text: "a"}}, by("stocks")},
	} {
		h := hiderOf(&protocol.Subject{Key: "a", Name: c.id, Tags: c.tags})
		p, err := h.Plan(t.Context(), Rows{Returned: map[string]bool{"1": true}, Whole: true})
		var got []protocol.Tag
		for _, u := range append(p.Hide, p.Show...) {
			got = append(got, u.Tags...)
		}
		if err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %v, %v; want %v", name, got, err, c.want)
		}
	}
}
