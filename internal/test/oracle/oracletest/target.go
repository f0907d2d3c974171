package oracletest

import (
	"cmp"
	"fmt"
	"io"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reader answers every query. The model is one, and so is the engine.
type Reader interface {
	Query(q protocol.Query, r *protocol.Result) error
	Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error
	Values(q *protocol.ListValues, l *protocol.ValueList) error
	Screen(q *protocol.Screen, r *protocol.ScreenResult) error
	Catalog() *protocol.Catalog
}

// Target is what is held against a model. It starts empty: no tables, no subjects.
//
// A Target that is also an io.Closer is closed at the end of its run. One that is also a Reopener
// is reopened now and then.
type Target interface {
	// Apply orders and applies one write and returns its index, which is greater than those before;
	// answers show it in Applied from then on. Refused writes may return the index that they used
	// up, or 0. Nothing of w may be kept: the harness overwrites it when Apply returns. Apply sets
	// w.Level if it applies the write at a level, as a node does, and the model then does the same.
	Apply(w *protocol.Write) (index uint64, err error)
	Reader
}

// Reopener is a Target that can be closed and opened again over the same data, as after a restart.
type Reopener interface {
	Reopen() error
}

// Importer is a Target that lists the imports that it remembers.
type Importer interface {
	Imports() *protocol.ImportList
}

// Sparse is a Target in whose order not every index is that of a write: a cluster's log has entries
// of its own between them.
type Sparse interface {
	// Sparse does nothing.
	Sparse()
}

// Selective is a Target that does not support some writes. Histories leave those out.
type Selective interface {
	Skips(w *protocol.Write) bool
}

// cleaner is what *testing.T and *rapid.T have in common here.
type cleaner interface {
	Cleanup(func())
	Errorf(format string, args ...any)
}

// closeAfter closes a target that can be closed when the test is over.
func closeAfter(t cleaner, target Target) {
	c, ok := target.(io.Closer)
	if !ok {
		return
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("close the target: %v", err)
		}
	})
}

// Query is one question: a protocol.Query, *protocol.ListSubjects, *protocol.ListValues,
// *protocol.Screen, CatalogQuery or, of an Analyst, *protocol.Groups and *protocol.Explain.
type Query any

// CatalogQuery asks for the catalog.
type CatalogQuery struct{}

// Answer is the answer to a Query; exactly one field is set.
type Answer struct {
	Err     error
	Result  *protocol.Result
	List    *protocol.SubjectList
	Values  *protocol.ValueList
	Screen  *protocol.ScreenResult
	Catalog *protocol.Catalog
	Groups  *protocol.GroupList
	Explain *protocol.Explanation
	Dates   []*protocol.ScreenResult // of a back-test
}

// Ask asks one query. r is the result to reuse where the query has one, nil = a new one; the answer
// lives as long as it.
func Ask(reader Reader, query Query, r *protocol.Result) Answer {
	if r == nil {
		r = &protocol.Result{}
	}
	var err error
	switch q := query.(type) {
	case protocol.Query:
		err = reader.Query(q, r)
	case *protocol.ListSubjects:
		var l protocol.SubjectList
		if err = reader.Subjects(q, &l); err == nil {
			return Answer{List: &l}
		}
	case *protocol.ListValues:
		var l protocol.ValueList
		if err = reader.Values(q, &l); err == nil {
			return Answer{Values: &l}
		}
	case *protocol.Groups:
		var l protocol.GroupList
		if err = reader.(Analyst).Groups(q, &l); err == nil {
			return Answer{Groups: &l}
		}
	case *protocol.Backtest:
		var dates []*protocol.ScreenResult
		var screened protocol.ScreenResult
		err = reader.(Analyst).Backtest(q, &screened, func() error {
			own := &protocol.ScreenResult{}
			decodeErr := own.Decode(screened.AppendTo(nil)) // the result is used again for the next date
			own.Applied = screened.Applied
			dates = append(dates, own)
			return decodeErr
		})
		if err == nil {
			return Answer{Dates: dates}
		}
	case *protocol.Explain:
		var e protocol.Explanation
		if err = reader.(Analyst).Explain(q, &e); err == nil {
			return Answer{Explain: &e}
		}
	case *protocol.Screen:
		var screened protocol.ScreenResult
		if err = reader.Screen(q, &screened); err == nil {
			return Answer{Screen: &screened}
		}
	case CatalogQuery:
		return Answer{Catalog: reader.Catalog()}
	default:
		panic(fmt.Sprintf("oracletest: %T is no query", query))
	}
	if err != nil {
		return Answer{Err: err}
	}
	return Answer{Result: r}
}

// applied returns the applied index that an answer shows; an error shows none.
func (a Answer) applied() (index uint64, ok bool) {
	switch {
	case a.Result != nil:
		return a.Result.Applied, true
	case a.List != nil:
		return a.List.Applied, true
	case a.Values != nil:
		return a.Values.Applied, true
	case a.Screen != nil:
		return a.Screen.Applied, true
	case a.Catalog != nil:
		return a.Catalog.Applied, true
	case len(a.Dates) > 0:
		return a.Dates[0].Applied, true
	case a.Groups != nil:
		return a.Groups.Applied, true
	case a.Explain != nil:
		return a.Explain.Applied, true
	}
	return 0, false
}

// DiffAnswers tells how got differs from want, or returns "".
func DiffAnswers(want, got Answer) string {
	if diff := oracle.DiffErrors(want.Err, got.Err); diff != "" || want.Err != nil {
		return diff
	}
	switch {
	case want.Result != nil:
		return oracle.Diff(want.Result, got.Result)
	case want.List != nil:
		return oracle.DiffSubjects(want.List, got.List)
	case want.Values != nil:
		return oracle.DiffValues(want.Values, got.Values)
	case want.Screen != nil:
		return oracle.DiffScreens(want.Screen, got.Screen)
	case want.Dates != nil:
		if len(want.Dates) != len(got.Dates) {
			return fmt.Sprintf("%d dates are answered, not %d", len(got.Dates), len(want.Dates))
		}
		for i := range want.Dates {
			if diff := oracle.DiffScreens(want.Dates[i], got.Dates[i]); diff != "" {
				return fmt.Sprintf("date %d: %s", i, diff)
			}
		}
		return ""
	case want.Groups != nil:
		return oracle.DiffGroups(want.Groups, got.Groups)
	case want.Explain != nil:
		return oracle.DiffExplanations(want.Explain, got.Explain)
	}
	return oracle.DiffCatalogs(want.Catalog, got.Catalog)
}

// Compare asks the model and the target the same and tells how the target's answer differs, or
// returns "". The target gets a result that has been used before, for an answer must not show what
// was in it.
func Compare(model *oracle.Model, target Reader, query Query) string {
	diff, _ := CompareRounded(model, target, query)
	return diff
}

// usedResult returns a result full of what no answer may show.
func usedResult() *protocol.Result {
	ghost := protocol.NewSubject("ghost of an earlier answer")
	return &protocol.Result{
		Applied:  math.MaxUint64,
		With:     protocol.WithReports | protocol.WithSubjects,
		IDs:      []string{"ghost"},
		Subjects: []*protocol.Subject{&ghost, &ghost},
		Heads:    []protocol.Head{{Type: "ghost"}, {Type: "ghost"}},
		Values:   []float64{666, 667},
		Groups:   []int32{1, 2},
		Stamps:   []protocol.Stamp{{Create: 666, Update: 667}},
		Total:    666,
	}
}

func skips(target any, w *protocol.Write) bool {
	selective, ok := target.(Selective)
	return ok && selective.Skips(w)
}

// RankingForSDK returns a request that means to the SDK what the given request means to a node.
// In the SDK, a ranking without the field Fresh leaves out overdue and delisted subjects.
func RankingForSDK[M protocol.Message](request M) M {
	switch q := any(request).(type) {
	case *protocol.Snapshot:
		own := *q
		own.Fresh = cmp.Or(q.Fresh, protocol.FreshNone)
		return any(&own).(M)
	case *protocol.SelectSnapshot:
		own := *q
		own.Fresh = cmp.Or(q.Fresh, protocol.FreshNone)
		return any(&own).(M)
	}
	return request
}
