package protocol

import (
	"reflect"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
)

// A decoder rejects fields that it does not know, so a field that is added to a released message
// belongs to a feature of HELLO (SPEC.md, section 6). Its tag names the feature:
//
//	Cadence Cadence `wire:"cadence,feature=numbers"`
//
// Nodes and gateways clear such a field in responses to clients without the feature, and the SDK
// and gateways do not send a request that sets it to a node without the feature. To add a feature,
// append its name to features and tag its fields; nothing else has to know it.
//
// A response field that is set only when the request uses its feature also has the option
// "requested". It never needs clearing, so gateways pass such responses on without decoding them.

// features are all features of this version. A feature's position is its bit in a FeatureSet.
var features = withLanguageFeatures(FeatureRepeats, FeatureCredentials, FeatureNumbers, FeatureJSON, FeatureBundles, FeatureJoin, FeatureCounts,
	FeatureOptions, FeatureNotices, FeatureSettings, FeatureFormulas, FeatureUndo, FeatureWatch, FeatureSearch,
	FeatureShards, FeatureShareCounts, FeatureZeroIsLoss, FeatureLogLast, FeatureCancel, FeatureTableImports, FeatureParams, FeatureCursors,
	FeaturePanel, FeatureWeights, FeatureBackupTime, FeatureFence, FeatureStaleness, FeatureMarketZone, FeatureExpectedSubjects,
	FeatureOmitInherited, FeatureFreshFormulas, FeatureEndUsers, FeatureScreenDetails, FeatureCalendars, FeatureAdjusted, FeatureFilters,
	FeatureLocalMidnights, FeatureRowsTable)

// FeatureSet is a set of the features that this version knows. Its value is not part of the
// protocol.
type FeatureSet uint64

// AllFeatures returns all features of this version.
func AllFeatures() FeatureSet { return 1<<len(features) - 1 }

// FeatureSetOf returns the set of the named features. It ignores unknown names.
func FeatureSetOf(names ...string) (s FeatureSet) {
	for _, name := range names {
		if i := slices.Index(features, name); i >= 0 {
			s |= 1 << i
		}
	}
	return s
}

// Names returns the names of the features, as HELLO carries them.
func (f FeatureSet) Names() (names []string) {
	for i, name := range features {
		if f&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// HasRequestFeatures reports whether a request of the operation can need a feature.
func (o Op) HasRequestFeatures() bool {
	return o <= MaxOp && (requestGates[o].all != 0 || o == OpExecuteScreen)
}

// RequestFeatures returns the features that a node needs to decode the request m of the operation.
func (o Op) RequestFeatures(m Message) FeatureSet {
	if !o.HasRequestFeatures() {
		return 0
	}
	var values FeatureSet // of released fields with values that an older node rejects
	switch m := m.(type) {
	case *Snapshot:
		if !m.Notices { // its only field with a feature; the most frequent request avoids reflection
			return 0
		}
	case *Period:
		if !m.OmitInherited && !m.Adjusted { // likewise
			return 0
		}
	case *Recent:
		if !m.Adjusted {
			return 0
		}
	case *Backtest:
		values = backtestFeatures(m.Dates, m.Lag)
	case *ExecuteScreen:
		values = backtestFeatures(m.Dates, m.Lag)
	case *Panel:
		values = FeatureSetOf(FeaturePanel)
	case *Watch:
		if query, err := m.Open(); err == nil { // otherwise every node rejects it
			values = m.Op.RequestFeatures(query)
		}
	}
	return values | requestGates[o].used(m)
}

// NeedsDowngrade reports whether a response of the operation can have fields that a client with
// these features does not know.
func (o Op) NeedsDowngrade(have FeatureSet) bool {
	return o <= MaxOp && responseGates[o].all&^have != 0 || o == OpTables && have.languageLevel() < language.Latest ||
		o == OpImports && have&FeatureSetOf(FeatureTableImports) == 0
}

// Downgrade returns the response m of the operation without the fields that a client with these
// features does not know: m itself if it sets none, else a copy. It does not change m, which may
// share memory with stored data.
func (o Op) Downgrade(m Message, have FeatureSet) (Message, error) {
	if !o.NeedsDowngrade(have) || responseGates[o].used(m)&^have == 0 && !hasNewerFormula(m, have) && !hasManyImports(m) {
		return m, nil
	}
	return o.decodeFor(m.AppendTo(nil), have)
}

// DowngradePayload is Downgrade for an encoded response that is not an error.
func (o Op) DowngradePayload(payload []byte, have FeatureSet) ([]byte, error) {
	if !o.NeedsDowngrade(have) || responseGates[o].of == reflect.TypeFor[*ScreenResult]() && endsBeforeUnknown(payload) {
		return payload, nil
	}
	m, err := o.decodeFor(payload, have)
	if err != nil {
		return nil, err
	}
	return m.AppendTo(make([]byte, 0, len(payload))), nil
}

// decodeFor decodes a response and clears the fields of other features than have.
func (o Op) decodeFor(payload []byte, have FeatureSet) (Message, error) {
	m := o.Operation().Reply()
	if err := m.Decode(payload); err != nil {
		return nil, err
	}
	if c, ok := m.(*Catalog); ok {
		c.dropFormulasAbove(have.languageLevel())
	}
	if l, ok := m.(*ImportList); ok && have&FeatureSetOf(FeatureTableImports) == 0 {
		l.Imports = l.Imports[max(len(l.Imports)-MaxImports, 0):]
	}
	if p, ok := m.(*PageResult); ok && p.Op == OpScreen {
		var err error
		if p.Result, err = p.Op.DowngradePayload(p.Result, have); err != nil {
			return nil, err
		}
	}
	if err := withholdScreens(m, have); err != nil {
		return nil, err
	}
	responseGates[o].visit(reflect.ValueOf(m), func(field reflect.Value, feature FeatureSet) {
		if feature&have == 0 {
			field.SetZero()
		}
	})
	return m, nil
}

// gates locates the fields of a message or group that belong to features.
type gates struct {
	of     reflect.Type // of the message; nil in a group
	all    FeatureSet   // of the fields, at any depth
	fields []gate
}

// gate is a struct field that belongs to a feature, or contains fields that do.
type gate struct {
	index   int
	feature FeatureSet // 0 = none
	inner   gates
}

// The gates of each operation's messages.
var requestGates, responseGates = func() (requests, responses [MaxOp + 1]gates) {
	of := func(empty func() Message) (g gates) {
		if empty != nil {
			t := reflect.TypeOf(empty())
			g = gatesOf(t)
			g.of = t
		}
		return g
	}
	for op := range operations {
		requests[op], responses[op] = of(operations[op].Request), of(operations[op].Reply)
	}
	return requests, responses
}()

// gatesOf returns the gates of a struct, or of the structs behind pointers and in slices.
func gatesOf(t reflect.Type) (g gates) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return g
	}
	for i := range t.NumField() {
		tag, encoded := t.Field(i).Tag.Lookup("wire")
		if !encoded || strings.HasSuffix(tag, ",requested") {
			continue
		}
		f := gate{index: i, inner: gatesOf(t.Field(i).Type)}
		if name := featureOfTag(tag); name != "" {
			if f.feature = FeatureSetOf(name); f.feature == 0 {
				panic("protocol: " + t.Name() + "." + t.Field(i).Name + ": unknown feature " + name)
			}
		}
		if f.feature|f.inner.all != 0 {
			g.fields, g.all = append(g.fields, f), g.all|f.feature|f.inner.all
		}
	}
	return g
}

// featureOfTag returns the feature that a wire tag names, or "".
func featureOfTag(tag string) string {
	_, rest, _ := strings.Cut(tag, ",feature=")
	name, _, _ := strings.Cut(rest, ",")
	return name
}

// used returns the features of the fields that m sets.
func (g *gates) used(m Message) (s FeatureSet) {
	if reflect.TypeOf(m) == g.of {
		g.visit(reflect.ValueOf(m), func(_ reflect.Value, feature FeatureSet) { s |= feature })
	}
	return s
}

// visit calls f with each field in v that belongs to a feature and does not have its default.
func (g *gates) visit(v reflect.Value, f func(field reflect.Value, feature FeatureSet)) {
	switch v.Kind() {
	case reflect.Pointer:
		g.visit(v.Elem(), f)
	case reflect.Slice:
		for i := range v.Len() {
			g.visit(v.Index(i), f)
		}
	case reflect.Struct:
		for i := range g.fields {
			gate := &g.fields[i]
			field := v.Field(gate.index)
			if gate.feature != 0 && !isDefault(field) {
				f(field, gate.feature)
			}
			if gate.inner.all != 0 {
				gate.inner.visit(field, f)
			}
		}
	}
}

// isDefault is IsZero, except that an empty slice counts as zero: decoding reuses slices.
func isDefault(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice:
		return v.Len() == 0
	case reflect.Struct:
		for i := range v.NumField() {
			if !isDefault(v.Field(i)) {
				return false
			}
		}
		return true
	}
	return v.IsZero()
}
