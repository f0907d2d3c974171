package protocol

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// storable generates values that may be stored.
func storable() *rapid.Generator[float64] {
	return rapid.Custom(func(t *rapid.T) float64 {
		if rapid.IntRange(0, 4).Draw(t, "missing") == 0 {
			return Missing
		}
		return rapid.Float64().Filter(Storable).Draw(t, "value")
	})
}

// results generates results as the engine gives them.
func results() *rapid.Generator[*Result] {
	return rapid.Custom(func(t *rapid.T) *Result {
		r := &Result{With: With(rapid.SampledFrom([]With{0, 1, 2, 3, WithIDs, WithIDs | WithReports}).Draw(t, "with"))}
		columns := rapid.IntRange(0, 5).Draw(t, "columns")
		shared := rapid.Bool().Draw(t, "one subject per group")
		groups := rapid.SliceOfN(rapid.IntRange(1, 6), 0, 8).Draw(t, "rows of each group")
		texts := rapid.SampledFrom([]string{"", "0408", "596001", "a longer text than fits the short form of a string"})
		for _, rows := range groups {
			s := drawSubject(t, r.With)
			for range rows {
				if !shared {
					s = drawSubject(t, r.With)
				}
				r.Subjects = append(r.Subjects, s)
			}
			r.Groups = append(r.Groups, int32(len(r.Subjects)))
		}
		r.Values = rapid.SliceOfN(storable(), columns*r.Rows(), columns*r.Rows()).Draw(t, "values")
		if r.With&WithReports != 0 {
			for range r.Rows() {
				r.Heads = append(r.Heads, Head{ReportDate: rapid.Int64().Draw(t, "date"), Type: texts.Draw(t, "type"),
					Period: texts.Draw(t, "period"), Year: rapid.Int32().Draw(t, "year"), DeclareDate: drawInstant(t)})
			}
		}
		drawKind(t, r, columns)
		return r
	})
}

// drawKind makes the result that of a ranking, of series, or of rows.
func drawKind(t *rapid.T, r *Result, columns int) {
	switch rapid.SampledFrom([]string{"ranking", "series", "rows"}).Draw(t, "kind") {
	case "ranking":
		r.Groups = nil
	case "rows":
		for range r.Groups {
			r.Stamps = append(r.Stamps, Stamp{Create: rapid.Int64().Draw(t, "create"), Update: rapid.Int64().Draw(t, "update")})
		}
		r.Total = rapid.Int().Draw(t, "total")
		if r.With&WithIDs != 0 {
			r.IDs = rapid.SliceOfN(rapid.String(), columns, columns).Draw(t, "ids")
		}
	}
}

func drawSubject(t *rapid.T, with With) *Subject {
	text := rapid.SampledFrom([]string{"", "213001", "stock", "2010-01-08"})
	s := &Subject{Key: rapid.StringN(0, 20, 40).Draw(t, "key")}
	if with&WithSubjects != 0 {
		s.Name, s.Status = rapid.String().Draw(t, "name"), text.Draw(t, "status")
		s.ListingDate, s.Category = text.Draw(t, "listing date"), text.Draw(t, "category")
	}
	return s
}

func drawInstant(t *rapid.T) Instant {
	if rapid.Bool().Draw(t, "given") {
		return At(rapid.Int64().Draw(t, "seconds"))
	}
	return Instant{}
}

func TestAnyResultDecodesToWhatWasAppended(t *testing.T) {
	got := &Result{} // reused: nothing of the one before may shine through
	rapid.Check(t, func(t *rapid.T) {
		want := results().Draw(t, "result")
		payload := want.AppendTo(nil)
		if err := got.Decode(payload); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got, equal); diff != "" {
			t.Fatal(diff)
		}
		if again := got.AppendTo(nil); !bytes.Equal(payload, again) {
			t.Fatalf("appended %x, decoded and appended %x", payload, again)
		}
	})
}

// fill gives v any value that travels: of a struct the fields with a tag, of a list at most as many
// elements as limit allows.
func fill(t *rapid.T, v reflect.Value, limit int) {
	switch v.Kind() {
	case reflect.Struct:
		if given := v.FieldByName("Given"); given.IsValid() { // an Instant or an Optional
			given.SetBool(rapid.Bool().Draw(t, "given"))
			if given.Bool() {
				fill(t, v.Field(0), limit)
			}
			return
		}
		for i := range v.NumField() {
			if tag, travels := v.Type().Field(i).Tag.Lookup("wire"); travels {
				fill(t, v.Field(i), limitOf(tag))
			}
		}
		if saved, ok := v.Addr().Interface().(*SavedScreen); ok {
			saved.Screen.Filters = nil // only requests may have them; in a catalog they exceed MaxDepth
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), rapid.IntRange(0, min(limit, 5)).Draw(t, "length"), 5))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i), limit)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), limit)
	case reflect.String:
		v.SetString(rapid.String().Draw(t, "text"))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "bit"))
	case reflect.Float64:
		v.SetFloat(rapid.Float64().Draw(t, "value"))
	default:
		if v.CanInt() {
			v.SetInt(rapid.Int64().Draw(t, "number"))
			return
		}
		v.SetUint(rapid.Uint64().Draw(t, "number"))
	}
}

// limitOf returns how many elements the tag of a list allows.
func limitOf(tag string) int {
	_, name, named := strings.Cut(tag, "max=")
	if name, _, _ = strings.Cut(name, ","); named {
		return limits[name]
	}
	return math.MaxInt
}

// TestAnyMessageDecodesToWhatWasAppended sends every message of the table of operations with random
// contents. Results have a test of their own.
func TestAnyMessageDecodesToWhatWasAppended(t *testing.T) {
	kinds := map[reflect.Type]bool{reflect.TypeFor[Error](): true}
	for op := range MaxOp + 1 {
		for _, empty := range []func() Message{op.Operation().Request, op.Operation().Reply} {
			if empty != nil {
				kinds[reflect.TypeOf(empty()).Elem()] = true
			}
		}
	}
	delete(kinds, reflect.TypeFor[Result]())
	delete(kinds, reflect.TypeFor[PanelBatch]()) // its lists must have one length
	for kind := range kinds {
		t.Run(kind.Name(), func(t *testing.T) {
			got := reflect.New(kind).Interface().(Message) // used again: nothing of the one before may shine through
			rapid.Check(t, func(t *rapid.T) {
				want := reflect.New(kind).Interface().(Message)
				fill(t, reflect.ValueOf(want).Elem(), math.MaxInt)
				payload := want.AppendTo(nil)
				if err := got.Decode(payload); err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(want, got, equal); diff != "" {
					t.Fatal(diff)
				}
				if again := got.AppendTo(nil); !bytes.Equal(payload, again) {
					t.Fatalf("appended %x, decoded and appended %x", payload, again)
				}
			})
		})
	}
}

func TestValuesOfAPutKeepTheirBits(t *testing.T) {
	nan := math.Float64frombits(math.Float64bits(math.NaN()) + 5)
	want := []float64{0, math.Copysign(0, -1), math.Inf(1), math.Inf(-1), nan, Missing, math.SmallestNonzeroFloat64, math.MaxFloat64}
	p := &Put{}
	if err := p.Decode((&Put{Reports: []Report{{Values: want}}}).AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, p.Reports[0].Values, cmp.Comparer(sameBits)); diff != "" {
		t.Error(diff)
	}
}

// A Put is decoded into one that was used, whose reports keep room of different sizes.
func TestReportsOfAReusedPutDoNotShareTheirValues(t *testing.T) {
	p := &Put{}
	for _, widths := range [][]int{{3, 1}, {1, 4, 2}, {5000, 1, 3}, {2, 2, 2, 2}} {
		q := &Put{}
		for i, n := range widths {
			r := Report{Subject: "s"}
			for j := range n {
				r.Values = append(r.Values, float64(100*i+j))
			}
			q.Reports = append(q.Reports, r)
		}
		tooWide := widths[0] > MaxIndicators
		if err := p.Decode(q.AppendTo(nil)); (err != nil) != tooWide {
			t.Fatalf("widths %v: %v", widths, err)
		}
		if diff := cmp.Diff(q, p, equal); !tooWide && diff != "" {
			t.Errorf("widths %v:\n%s", widths, diff)
		}
	}
}
