package protocol

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

var release = flag.Bool("release", false, "record the fields of this version in "+releasedFile+"; only for a release")

// releasedFile lists the features and the message fields of the latest release.
const releasedFile = "testdata/released-fields.txt"

// wireField is a field of a message or group, or one bit of a field of flags.
type wireField struct{ group, name, feature string }

func (w wireField) String() string {
	return strings.TrimSpace(w.group + " " + w.name + " " + w.feature)
}

// wireFields returns the fields of all requests and responses, those of each group in their order.
func wireFields() []wireField {
	groups := map[string][]wireField{}
	var add func(t reflect.Type)
	add = func(t reflect.Type) {
		for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		if _, seen := groups[t.Name()]; seen || t.Kind() != reflect.Struct {
			return
		}
		groups[t.Name()] = nil
		for i := range t.NumField() {
			if tag, encoded := t.Field(i).Tag.Lookup("wire"); encoded {
				groups[t.Name()] = append(groups[t.Name()], wireField{t.Name(), t.Field(i).Name, featureOfTag(tag)})
				add(t.Field(i).Type)
			}
		}
	}
	add(reflect.TypeFor[Error]())
	for _, o := range operations {
		if o.Spoken() {
			add(reflect.TypeOf(o.Request()))
			add(reflect.TypeOf(o.Reply()))
		}
	}
	var all []wireField
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, groups[name]...)
	}
	return all
}

// listFields returns the text of releasedFile for this version.
func listFields() string {
	text := "features " + strings.Join(features, " ") + "\n"
	for _, f := range wireFields() {
		text += f.String() + "\n"
	}
	return text
}

// unnegotiated returns a message for each field that a peer of the release would receive and could
// not decode, for each released field that was changed, and for a second new feature.
func unnegotiated(released string, current []string, fields []wireField) (faults []string) {
	lines := strings.Split(strings.TrimSpace(released), "\n")
	oldFeatures, missing := strings.Fields(lines[0])[1:], map[string][]string{}
	for _, line := range lines[1:] {
		group, _, _ := strings.Cut(line, " ")
		missing[group] = append(missing[group], line)
	}
	added := slices.DeleteFunc(slices.Clone(current), func(name string) bool { return slices.Contains(oldFeatures, name) })
	if len(added) > 1 {
		faults = append(faults, fmt.Sprintf("the features %q are all new, but a release adds only one; see features.go", added))
	}
	for _, f := range fields {
		switch rest, old := missing[f.group]; {
		case !old: // a new group is reached only through a new operation or a new field
		case len(rest) > 0 && rest[0] == f.String():
			missing[f.group] = rest[1:]
		case len(rest) > 0:
			faults = append(faults, fmt.Sprintf("%q takes the place of the released field %q; add fields at the end", f, rest[0]))
		case f.feature == "" || slices.Contains(oldFeatures, f.feature):
			faults = append(faults, fmt.Sprintf("%s.%s is new and needs the new feature of this release in its tag; see features.go", f.group, f.name))
		}
	}
	for _, rest := range missing {
		for _, line := range rest {
			faults = append(faults, fmt.Sprintf("the released field %q is gone", line))
		}
	}
	return faults
}

func TestEveryNewFieldHasANewFeature(t *testing.T) {
	if *release {
		if err := os.WriteFile(releasedFile, []byte(listFields()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	released, err := os.ReadFile(releasedFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, fault := range unnegotiated(string(released), features, wireFields()) {
		t.Error(fault)
	}
	text := readSpec(t)
	_, section, _ := strings.Cut(text, "\n## 6. ")
	for _, name := range features {
		if !strings.Contains(section, "| `"+name+"` |") {
			t.Errorf("section 6 of %s has no row for the feature %s", specFile, name)
		}
	}
}

func TestUnnegotiatedFieldsAreFound(t *testing.T) {
	const released = "features numbers\nTable Name\nTable Series numbers\n"
	name, series := wireField{"Table", "Name", ""}, wireField{"Table", "Series", "numbers"}
	for what, tt := range map[string]struct {
		fields []wireField
		want   string
	}{
		"unchanged":          {[]wireField{name, series}, ""},
		"a new feature":      {[]wireField{name, series, {"Table", "Keep", "retention"}}, ""},
		"a new message":      {[]wireField{name, series, {"Feed", "Name", ""}}, ""},
		"no feature":         {[]wireField{name, series, {"Table", "Keep", ""}}, "needs the new feature"},
		"a released feature": {[]wireField{name, series, {"Table", "Keep", "numbers"}}, "needs the new feature"},
		"not at the end":     {[]wireField{name, {"Table", "Keep", "retention"}, series}, "at the end"},
		"removed":            {[]wireField{name}, "is gone"},
	} {
		got := strings.Join(unnegotiated(released, []string{"numbers", "retention"}, tt.fields), "; ")
		if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", what, got, tt.want)
		}
	}
}

func TestASecondNewFeatureIsFound(t *testing.T) {
	faults := unnegotiated("features numbers\n", []string{"numbers", "first", "second"}, nil)
	if len(faults) != 1 || !strings.Contains(faults[0], "a release adds only one") {
		t.Errorf("the faults are %q", faults)
	}
}

// The reply cache shares encoded results between clients, and errors are passed on as they are. So
// neither has a field with a feature, except Result.Renamed, with which no result is cached.
func TestResultAndErrorAreTheSameForAllClients(t *testing.T) {
	if gatesOf(reflect.TypeFor[Error]()).all != 0 {
		t.Error("Error cannot have a field with a feature")
	}
	for op, o := range operations {
		if (o.Kind == KindQuery || o.Depends == DependsOnScope) && Op(op).NeedsDowngrade(FeatureSetOf(FeatureFormerKeys)) {
			t.Errorf("responses of %s are cached, so they cannot depend on features", o.Name)
		}
	}
	const released = 14 // with notices, which only a request for them gets, and renamed
	longer := append([]byte{markFixArray | (released + 1)}, bytes.Repeat(appendNil(nil), released+1)...)
	if err := new(Result).Decode(longer); err == nil {
		t.Error("Result has a new field. Send it only when the request asks for it, by a field with a feature; then update this test")
	}
}

// fieldCount returns the length of the array that a path of indexes leads to in a payload.
func fieldCount(t *testing.T, payload []byte, path ...int) int {
	t.Helper()
	array := readWhole(t, payload).([]any)
	for _, i := range path {
		array = array[i].([]any)
	}
	return len(array)
}

func TestDowngradeLeavesTheFieldsThatClientsWithoutNumbersKnow(t *testing.T) {
	catalog := &Catalog{Version: 3, Tables: []*Table{{Number: 1, Name: "t", Series: "q:3m", Cadence: CadenceDay,
		Indicators: []Indicator{{ID: "a", Unit: "USD", Kind: MeasureFlow}, {ID: "b", Unit: "USD", Retired: true}}}}}
	subjects := &SubjectList{Subjects: []*Subject{{Key: "k", Tags: []Tag{{"a", "b"}}, FiscalYearEnd: 6}}}
	numbers := FeatureSetOf(FeatureNumbers)
	for _, tt := range []struct {
		op       Op
		m        Message
		path     []int
		old, all int
	}{
		{OpTables, catalog, []int{1, 0}, 4, 6},
		{OpTables, catalog, []int{1, 0, 3, 0}, 4, 6},
		{OpTables, catalog, []int{1, 0, 3, 1}, 4, 5},
		{OpSubjects, subjects, []int{0, 0}, 7, 8},
		{OpHello, &Welcome{MaxInFlight: 1, Epoch: 7}, nil, 9, 10},
	} {
		whole := tt.m.AppendTo(nil)
		for have, want := range map[FeatureSet]int{AllFeatures() &^ numbers: tt.old, numbers: tt.all} {
			m, err := tt.op.Downgrade(tt.m, have)
			if err != nil {
				t.Fatal(err)
			}
			if got := fieldCount(t, m.AppendTo(nil), tt.path...); got != want {
				t.Errorf("%s%v for %v has %d fields, want %d", tt.op, tt.path, have.Names(), got, want)
			}
			if payload, err := tt.op.DowngradePayload(whole, have); err != nil || !bytes.Equal(payload, m.AppendTo(nil)) {
				t.Errorf("%s for %v: the payload is %x, %v; the message %x", tt.op, have.Names(), payload, err, m.AppendTo(nil))
			}
		}
		if !bytes.Equal(tt.m.AppendTo(nil), whole) {
			t.Errorf("%s: the original was changed", tt.op)
		}
	}
	if _, err := OpTables.DowngradePayload([]byte{markFixArray | 2}, 0); err == nil {
		t.Error("a truncated payload was accepted")
	}
}

func TestRequestFeaturesAreThoseOfTheFieldsThatAreSet(t *testing.T) {
	plain := &PutTables{Tables: []Table{{Name: "t", Indicators: []Indicator{{ID: "a"}}}}}
	if got := OpPutTables.RequestFeatures(plain); got != 0 {
		t.Errorf("a plain table needs %v", got.Names())
	}
	plain.Tables[0].Indicators[0].Kind = MeasureFlow
	update := &PutSubjects{Subjects: []SubjectUpdate{{Subject: Subject{Key: "k", FiscalYearEnd: 3}}}}
	for _, m := range []WriteMessage{plain, update} {
		if got := m.Op().RequestFeatures(m).Names(); !slices.Equal(got, []string{FeatureNumbers}) {
			t.Errorf("%s needs %v", m.Op(), got)
		}
	}
}

// Clients of the latest release do not use a feature that Welcome lacks.
func TestReleasedFeaturesAreStillAnnounced(t *testing.T) {
	released, err := os.ReadFile(releasedFile)
	if err != nil {
		t.Fatal(err)
	}
	line, _, _ := strings.Cut(string(released), "\n")
	want := strings.Fields(line)[1:]
	if len(features) < len(want) || !slices.Equal(features[:len(want)], want) {
		t.Errorf("the features are %q, want them to begin with %q", features, want)
	}
}

func TestAServerNeedsAllFeaturesThatDoNotDependOnItsListener(t *testing.T) {
	perListener := []string{"credentials", "json", "bundles", "watch", "panel"}
	for _, name := range features[:baseFeatureCount] {
		w := Welcome{Features: (AllFeatures() &^ FeatureSetOf(name)).Names()}
		err := w.CheckRelease()
		if !slices.Contains(perListener, name) {
			checkError(t, err, CodeUnsupported, "upgrade the nodes and gateways to 0.7.0 or later first")
		} else if err != nil {
			t.Errorf("without %s: %v", name, err)
		}
	}
}
