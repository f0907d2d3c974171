package clienttest_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAnEmptyListSelectsNothing(t *testing.T) {
	const subjects = 5
	c := open(t, client.Options{Addresses: []string{realCluster(t, 1, subjects)[0].o.Listen}})
	ctx, none, view := t.Context(), []string{}, protocol.View{IDs: []string{"x"}}
	one := []string{"33:000001"}
	for _, q := range []protocol.Query{
		&protocol.Search{Subjects: none},
		&protocol.Snapshot{View: view, Subjects: none},
		&protocol.Period{View: view, Subjects: none},
		&protocol.Recent{View: view, Subjects: none},
		&protocol.Recent{View: view, Subjects: one, Periods: []int64{}},
		&protocol.Period{View: protocol.View{IDs: view.IDs, ReportTypes: none}, Subjects: one},
	} {
		var r protocol.Result
		if err := c.Query(ctx, q, &r); err != nil || r.Rows() != 0 {
			t.Errorf("%T: %d rows, %v", q, r.Rows(), err)
		}
		if _, list := q.Scope(); len(list) != 0 && list[0] != one[0] {
			t.Errorf("the caller's %T was changed: %q", q, list)
		}
	}

	ways := map[string]func(*protocol.Screen) (*protocol.ScreenResult, error){
		"screen": func(q *protocol.Screen) (*protocol.ScreenResult, error) {
			r := new(protocol.ScreenResult)
			return r, c.Screen(ctx, q, r)
		},
		"page": func(q *protocol.Screen) (*protocol.ScreenResult, error) {
			r := new(protocol.ScreenResult)
			_, err := c.Page(ctx, q, "", r)
			return r, err
		},
		"prepared": func(q *protocol.Screen) (*protocol.ScreenResult, error) {
			p, err := c.PrepareScreen(ctx, q)
			if err != nil {
				return nil, err
			}
			defer p.Close()
			r := new(protocol.ScreenResult)
			return r, p.Execute(ctx, nil, r)
		},
		"watch": func(q *protocol.Screen) (*protocol.ScreenResult, error) {
			for event, err := range c.Watch(ctx, q) {
				if err != nil {
					return nil, err
				}
				return event.Page, nil
			}
			return nil, errors.New("the watch has no event")
		},
	}
	for name, run := range ways {
		for i, test := range []struct {
			q    protocol.Screen
			rows int
		}{
			{protocol.Screen{}, subjects}, {protocol.Screen{Subjects: none}, 0}, {protocol.Screen{Only: none}, 0},
			{protocol.Screen{ReportTypes: none}, 0},
		} {
			if r, err := run(&test.q); err != nil || len(r.Rows) != test.rows {
				t.Errorf("%s %d: %+v, %v; want %d rows", name, i, r, err, test.rows)
			}
		}
	}
	for _, q := range []*protocol.Panel{{Screen: protocol.Screen{Subjects: none}}, {RowSubjects: none}} {
		q.Columns = []protocol.ScreenColumn{{Of: "x"}}
		for batch, err := range c.Panel(ctx, q) {
			if err != nil || len(batch.Subjects) > 0 {
				t.Errorf("panel: %d rows, %v", len(batch.Subjects), err)
			}
		}
	}
}

func TestADeleteOfAllSubjectsMustSaySo(t *testing.T) {
	const subjects = 5
	c := open(t, client.Options{Addresses: []string{realCluster(t, 1, subjects)[0].o.Listen}})
	for name, w := range map[string]protocol.Remove{
		"nil subjects":   {},
		"empty subjects": {Subjects: []string{}},
		"all and empty":  {Subjects: []string{}, AllSubjects: true},
		"all and some":   {Subjects: []string{"33:000001"}, AllSubjects: true},
		"empty types":    {Types: []string{}, AllSubjects: true},
	} {
		w.Kind, w.Table, w.Range.From = protocol.RemoveReports, "1", protocol.At(0)
		if done, err := c.Remove(t.Context(), &w); !errors.Is(err, protocol.ErrBadRequest) {
			t.Errorf("%s: %+v, %v", name, done, err)
		}
	}
	all := protocol.Remove{Kind: protocol.RemoveReports, Table: "1", AllSubjects: true}
	if done, err := c.Remove(t.Context(), &all); err != nil || done.Reports != subjects {
		t.Errorf("all subjects: %+v, %v", done, err)
	}
}

// A catalog that is read again reuses its lists, which must not turn "all" into "none".
func TestASavedScreenKeepsItsAbsentList(t *testing.T) {
	c := open(t, client.Options{Addresses: []string{realCluster(t, 1, 2)[0].o.Listen}})
	var catalog protocol.Catalog
	save := func(subjects []string) error {
		if err := c.Catalog(t.Context(), &catalog); err != nil {
			return err
		}
		screens := []protocol.SavedScreen{{Name: "s", Screen: protocol.Screen{Where: "x >= 0", Subjects: subjects}}}
		_, err := c.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: catalog.Tables[0].Name, Screens: screens}}})
		return err
	}
	if err := errors.Join(save([]string{"33:000001"}), save(nil)); err != nil {
		t.Fatal(err)
	}
	if err := save([]string{}); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("a saved screen without subjects: %v", err)
	}
	if list := catalog.Tables[0].Screens[0].Screen.Subjects; list != nil {
		t.Errorf("the saved screen has the list %#v", list)
	}
	q, r := protocol.Screen{Saved: "s", Subjects: []string{}}, protocol.ScreenResult{}
	if err := errors.Join(c.ResolveSaved(t.Context(), &q), c.Screen(t.Context(), &q, &r)); err != nil || len(r.Rows) != 0 {
		t.Errorf("a saved screen of no subject: %d rows, %v", len(r.Rows), err)
	}
}
