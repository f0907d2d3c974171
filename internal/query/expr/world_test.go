package expr_test

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
)

// catalog puts the tables of an oracle's world behind a Catalog. Tables are numbered in the order
// of their names, columns likewise.
type catalog struct{ world *screen.World }

func (c catalog) names() []string { return slices.Sorted(maps.Keys(c.world.Tables)) }

func (c catalog) columns(slot int) []string {
	return slices.Sorted(maps.Keys(c.world.Tables[c.names()[slot]]))
}

func (c catalog) Table(name string) (expr.Table, bool) {
	slot := slices.Index(c.names(), name)
	return expr.Table{Slot: slot, Monthly: c.world.Cadences[name] == screen.Monthly}, slot >= 0
}

func (c catalog) Tables() iter.Seq[string] { return slices.Values(c.names()) }

func (c catalog) Indicator(slot int, name string) (expr.Indicator, bool) {
	column := slices.Index(c.columns(slot), name)
	kinds := map[string]expr.Kind{"stock": expr.Stock, "ytd": expr.YTD, "flow": expr.Flow, "ratio": expr.Ratio}
	return expr.Indicator{Column: column, Kind: kinds[c.world.Tables[c.names()[slot]][name]]}, column >= 0
}

func (c catalog) Indicators(slot int) iter.Seq[string] { return slices.Values(c.columns(slot)) }

func (c catalog) HasTagKind(kind string) bool { return kind == "industry" || kind == "concept" }

func (c catalog) TagKinds() iter.Seq[string] { return slices.Values([]string{"industry", "concept"}) }

func (c catalog) HasSubject(key string) bool { return key == "us:QQQ" }

func (c catalog) OddTypes(int) []expr.OddType { return nil }

func (c catalog) TestsPeriods() bool { return false }

func (c catalog) SubjectsNear(string) iter.Seq[string] { return slices.Values([]string{"us:QQQ"}) }

// universe deals the subjects of a world out in blocks, with a stranger in each that does not
// belong to the universe.
type universe struct {
	catalog
	size   int // subjects of a block besides the stranger
	groups map[string]int32
}

func (u *universe) Blocks() int { return (len(u.world.Subjects) + u.size - 1) / u.size }

// stranger is in no universe. Its values must not count anywhere.
var stranger = &screen.Subject{Texts: map[string]string{"subject": "x", "category": "stock"}, Tags: map[string][]string{"industry": {"banks"}},
	History: historyOf(map[string][]*screen.Report{"": {{Value: valuesOf(map[string]float64{"a": 1e6, "b": -1e6, "s": 3})}}})}

func valuesOf(values map[string]float64) func(string) float64 {
	return func(name string) float64 {
		if v, ok := values[name]; ok {
			return v
		}
		return math.NaN()
	}
}

// historyOf serves the reports of each table, which are newest first. Nothing here steps, so
// nothing is cut.
func historyOf(reports map[string][]*screen.Report) func(string, screen.Cut) []*screen.Report {
	return func(table string, _ screen.Cut) []*screen.Report { return reports[table] }
}

func (u *universe) Block(i int) (expr.Block, error) {
	b := &block{universe: u}
	b.subjects = append(b.subjects, stranger)
	b.subjects = append(b.subjects, u.world.Subjects[i*u.size:min((i+1)*u.size, len(u.world.Subjects))]...)
	members := expr.FirstBits(len(b.subjects))
	members[0] &^= 1
	return expr.Block{Source: b, Len: len(b.subjects), Members: members}, nil
}

// block gives the values of some subjects. It has no steps: the tests of the engine cover functions
// over time.
type block struct {
	*universe
	subjects []*screen.Subject
}

func (b *block) Walk(*expr.Walk, int, []bool) (expr.Steps, int) { panic("a function over time") }

func (b *block) Positions(expr.Place, []float64) []float64 { panic("an explanation") }

func (b *block) report(s *screen.Subject, at expr.Place) *screen.Report {
	reports := s.History(b.names()[at.Table], screen.Uncut)
	if len(reports) == 0 || at.Within.N > 0 && reports[0].Day < int(at.Within.Start(int64(b.world.Day))) {
		return nil
	}
	for _, r := range reports {
		if r.Period == reports[0].Period-at.Earlier {
			return r
		}
	}
	return nil
}

func (b *block) Numbers(at expr.Place, column int, dst []float64) []float64 {
	name := b.columns(at.Table)[column]
	for i, s := range b.subjects {
		dst[i] = math.NaN()
		if r := b.report(s, at); r != nil {
			dst[i] = r.Value(name)
		}
		if at.Flow != expr.AsFiled && dst[i] == dst[i] {
			in, _ := b.Indicator(at.Table, name)
			dst[i] = at.Flow.Of(in.Kind, func(quarters int) expr.Filing {
				one := block{b.universe, b.subjects[i : i+1]}
				there := expr.Place{Table: at.Table, Other: at.Other, Earlier: 3 * quarters}
				return expr.Filing{Report: one.reports(there, make([]expr.Report, 1))[0], Value: one.Numbers(there, column, make([]float64, 1))[0]}
			})
		}
	}
	return dst
}

func (b *block) Values(a expr.Attribute, dst []float64) []float64 {
	for i, s := range b.subjects {
		dst[i] = math.NaN()
		r := b.report(s, expr.Place{})
		switch {
		case a == expr.At:
			dst[i] = float64(b.world.Day)
		case a == expr.ListingDate:
			if s.Listing != nil {
				dst[i] = float64(*s.Listing)
			}
		case r == nil:
		case a == expr.ReportDate:
			dst[i] = float64(r.Day)
		case a == expr.Year:
			dst[i] = float64(r.Year)
		case r.Declare != nil:
			dst[i] = float64(*r.Declare)
		}
	}
	return dst
}

func (b *block) Texts(a expr.Attribute, dst []string) []string {
	names := map[expr.Attribute]string{expr.SubjectKey: "subject", expr.Name: "name", expr.Status: "status", expr.Category: "category",
		expr.ReportType: "report_type", expr.Period: "period"}
	for i, s := range b.subjects {
		dst[i] = s.Texts[names[a]]
		if a == expr.ReportType || a == expr.Period {
			if dst[i] = ""; b.report(s, expr.Place{}) != nil {
				dst[i] = b.report(s, expr.Place{}).Texts[names[a]]
			}
		}
	}
	return dst
}

func (b *block) Sets(kind string, dst *expr.Sets) *expr.Sets {
	for _, s := range b.subjects {
		texts := s.Topics
		if kind != "" {
			texts = s.Tags[kind]
		}
		for _, text := range texts {
			dst.Add(text)
		}
		dst.End()
	}
	return dst
}

func (b *block) reports(at expr.Place, dst []expr.Report) []expr.Report {
	for i, s := range b.subjects {
		dst[i] = expr.Report{}
		if r := b.report(s, at); r != nil {
			dst[i] = expr.Report{Exists: r.Period != 0, Quarter: uint8(r.Quarter), Months: uint8(r.Months)}
		}
	}
	return dst
}

func (b *block) Groups(key expr.GroupKey, dst []int32) []int32 {
	for i, s := range b.subjects {
		group := ""
		switch {
		case key.All:
			group = "all"
		case key.Kind != "":
			if tags := s.Tags[key.Kind]; len(tags) > 0 {
				group = slices.Min(tags)
			}
		case key.By == expr.Category:
			group = s.Texts["category"]
		default:
			group = s.Texts["status"]
		}
		if group == "" {
			dst[i] = -1
			continue
		}
		group = fmt.Sprint(key, group)
		if _, ok := b.groups[group]; !ok {
			b.groups[group] = int32(len(b.groups))
		}
		dst[i] = b.groups[group]
	}
	return dst
}

// evaluate returns what an expression is for each subject of a world, in the oracle's form.
func evaluate(world *screen.World, text string, size int) ([]any, error) {
	tree, err := expr.Parse(text)
	if err != nil {
		return nil, err
	}
	items := []expr.Item{{Tree: tree}}
	for as, of := range world.Columns {
		column, err := expr.Parse(of)
		if err != nil {
			return nil, err
		}
		items = append(items, expr.Item{Tree: column, As: as})
	}
	u := &universe{catalog: catalog{world}, size: size, groups: map[string]int32{}}
	program, err := expr.Compile(u, items)
	if err != nil {
		return nil, err
	}
	var values []any
	m := expr.NewMachine(program)
	if err := m.Stages(u, expr.AppendConstants(nil, items)); err != nil {
		return nil, err
	}
	err = m.Finish(u, func(_ int, r *expr.Results) error {
		for i := 1; i < r.Len; i++ { // behind the stranger
			values = append(values, valueOf(program.Type(0), r, i))
		}
		return nil
	})
	return values, err
}

func valueOf(typ expr.Type, r *expr.Results, i int) any {
	switch typ {
	case expr.Condition:
		c := r.Condition(0)
		if c.True.Has(i) || c.False.Has(i) {
			return c.True.Has(i)
		}
	case expr.Text:
		if text := r.Texts(0)[i]; text != "" {
			return text
		}
	case expr.Set:
		if set := r.Sets(0).Of(i); len(set) > 0 {
			return slices.Clone(set)
		}
	default:
		x := r.Numbers(0)[i]
		if x == x && typ == expr.Date {
			return screen.Day(x)
		} else if x == x {
			return x
		}
	}
	return nil
}

func (*universe) Check() error { return nil }
