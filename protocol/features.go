package protocol

import (
	"reflect"
	"slices"
	"strings"
)

// A decoder rejects fields that it does not know. A field that is added to a released message
// therefore belongs to a feature, which peers announce in HELLO (SPEC.md, section 6). The field's
// tag names the feature:
//
//	Cadence Cadence `wire:"cadence,feature=numbers"`
//
// Nodes and gateways clear such a field in responses to clients that lack the feature. The SDK and
// gateways do not send a request that sets the field to a node that lacks the feature. The field
// Fresh of a ranking is the exception: they send the request without it (Op.WithoutFresh).
//
// A FeatureSet has only 64 bits, so a release adds at most one feature, which all its new fields
// share. The first new field of a release appends that feature to the list features, named after
// the release as in "release_1_2". Later fields only need the tag. No other code needs to change.
//
// A response field that is set only if the request uses its feature also has the tag option
// "requested". Such a field never needs to be cleared, so gateways can forward the response without
// decoding it.

// features lists all features of this version. A feature's position in the list is its bit in a
// FeatureSet. The names without a constant have no effect. Servers announce them because clients
// require them.
var features = []string{
	FeatureRepeats, FeatureCredentials, FeatureNumbers, FeatureJSON, FeatureBundles, FeatureJoin, FeatureCounts,
	FeatureOptions, FeatureNotices, FeatureSettings, FeatureFormulas, FeatureUndo, FeatureWatch, FeatureSearch,
	FeatureShards, FeatureShareCounts, FeatureZeroIsLoss, "log_last", FeatureCancel, "table_imports",
	FeatureParams, FeatureCursors, FeaturePanel, FeatureWeights, FeatureBackupTime, FeatureFence, FeatureStaleness,
	FeatureMarketZone, FeatureExpectedSubjects, FeatureOmitInherited, FeatureFreshFormulas, FeatureEndUsers,
	FeatureScreenDetails, FeatureCalendars, FeatureAdjusted, FeatureFilters, FeatureLocalMidnights, FeatureRowsTable,
	"computed_keys", "tag_dates", FeatureAddTopics, FeatureGrants, FeatureOverdue, FeatureForecasts, FeatureAsFiled,
	FeatureStaleReplies, FeatureFormerKeys, FeatureRelease08,
}

// FeatureRelease08 is the feature of all fields that release 0.8.0 has added.
const FeatureRelease08 = "release_0_8"

var release08Feature = FeatureSetOf(FeatureRelease08)

// baseRelease is the oldest release of nodes and gateways that clients work with. Its features are
// the first baseFeatureCount of the list.
const (
	baseRelease      = "0.7.0"
	baseFeatureCount = 47
)

// RequiredFeatures returns the features that every supported node and gateway has. The remaining
// features of the oldest supported release depend on the configuration of a listener.
func RequiredFeatures() FeatureSet {
	const base FeatureSet = 1<<baseFeatureCount - 1
	return base &^ FeatureSetOf(FeatureCredentials, FeatureJSON, FeatureBundles, FeatureWatch, FeaturePanel)
}

// CheckRelease returns an error of CodeUnsupported if the node or gateway is too old for a client
// of this version. The client must have requested all features in its Hello.
func (w *Welcome) CheckRelease() error {
	if RequiredFeatures()&^FeatureSetOf(w.Features...) == 0 {
		return nil
	}
	return Errorf(CodeUnsupported,
		"the server is older than release %s: upgrade the nodes and gateways to %[1]s or later first", baseRelease)
}

// FeatureSet is a bit set of the features that this version knows. The bits are not part of the
// protocol, which sends the names of features.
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
func (o Op) HasRequestFeatures() bool { return o <= MaxOp && requestGates[o].all != 0 }

// RequestFeatures returns the features that a node needs to decode the request m of the operation.
func (o Op) RequestFeatures(m Message) FeatureSet {
	if !o.HasRequestFeatures() {
		return 0
	}
	// values collects the features that are needed because of a value, which an older node would
	// reject although it knows the field.
	var values FeatureSet
	switch m := m.(type) {
	case *Snapshot:
		// The most frequent requests have few fields with features. Testing them directly avoids
		// reflection.
		if !m.Notices && m.Fresh == "" {
			return 0
		}
		if !m.Notices {
			return release08Feature
		}
	case *Period:
		if !m.OmitInherited && !m.Adjusted && !m.AsFiled {
			return 0
		}
	case *Recent:
		if !m.Adjusted {
			return 0
		}
	case *Panel:
		values = FeatureSetOf(FeaturePanel)
	case *Watch:
		// A query that cannot be opened needs no feature, because every node rejects it.
		if query, err := m.Open(); err == nil {
			values = m.Op.RequestFeatures(query)
		}
	case *Page:
		if query, err := m.Open(); err == nil {
			values = m.Op.RequestFeatures(query)
		}
	}
	return values | requestGates[o].used(m)
}

// NeedsDowngrade reports whether a response of the operation can contain anything that a client
// with the features have does not understand.
func (o Op) NeedsDowngrade(have FeatureSet) bool {
	return o <= MaxOp && responseGates[o].all&^have != 0
}

// Downgrade returns the response m without the parts that a client with the features have does not
// understand. It returns m itself if there are no such parts, and otherwise a copy. It never
// changes m, which may share memory with stored data.
func (o Op) Downgrade(m Message, have FeatureSet) (Message, error) {
	if !o.NeedsDowngrade(have) {
		return m, nil
	}
	if r, ok := m.(*Result); ok && len(r.Renamed) == 0 { // The most frequent response needs no reflection.
		return m, nil
	}
	if responseGates[o].used(m)&^have == 0 {
		return m, nil
	}
	return o.decodeDowngraded(m.AppendTo(nil), have)
}

var (
	resultType, screenResultType = reflect.TypeFor[*Result](), reflect.TypeFor[*ScreenResult]()
	screenDetailsFeature         = FeatureSetOf(FeatureScreenDetails)
)

// DowngradePayload is like Downgrade, but takes and returns an encoded response. The response must
// not be an error.
func (o Op) DowngradePayload(payload []byte, have FeatureSet) ([]byte, error) {
	if !o.NeedsDowngrade(have) {
		return payload, nil
	}
	// The frequent responses are decoded only if they have a field that the client may not know.
	switch t := responseGates[o].messageType; {
	case o.ListsRenamed(payload):
	case t == resultType, t == screenResultType && (hasNoScreenDetails(payload) || have&screenDetailsFeature != 0):
		return payload, nil
	}
	m, err := o.decodeDowngraded(payload, have)
	if err != nil {
		return nil, err
	}
	return m.AppendTo(make([]byte, 0, len(payload))), nil
}

// decodeDowngraded decodes a response, and removes everything that needs a feature which is not in
// have.
func (o Op) decodeDowngraded(payload []byte, have FeatureSet) (Message, error) {
	m := o.Operation().Reply()
	if err := m.Decode(payload); err != nil {
		return nil, err
	}
	if p, ok := m.(*PageResult); ok && hasPages(p.innerOp()) {
		var err error
		p.Result, err = p.innerOp().DowngradePayload(p.Result, have)
		if err != nil {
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

// gates lists the fields of a struct that are gated, which means that they are sent only to peers
// with a feature.
type gates struct {
	// messageType is the type of the message, or nil for a struct that is nested in a message.
	messageType reflect.Type
	// all is the union of the features of the fields, at any depth.
	all    FeatureSet
	fields []gate
}

// gate is a struct field that belongs to a feature, or contains fields that do.
type gate struct {
	index int
	// feature is 0 if only nested fields, which inner describes, belong to features.
	feature FeatureSet
	inner   gates
}

// requestGates and responseGates hold the gated fields of each operation's request and response.
var requestGates, responseGates = func() (requests, responses [MaxOp + 1]gates) {
	of := func(empty func() Message) (g gates) {
		if empty != nil {
			t := reflect.TypeOf(empty())
			g = gatesOf(t)
			g.messageType = t
		}
		return g
	}
	for op := range operations {
		requests[op] = of(operations[op].Request)
		responses[op] = of(operations[op].Reply)
	}
	return requests, responses
}()

// gatesOf finds the gated fields of a struct type. For a pointer or a slice, it uses the type of
// the elements.
func gatesOf(t reflect.Type) (g gates) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return g
	}
	for i := range t.NumField() {
		tag, encoded := t.Field(i).Tag.Lookup("wire")
		if !encoded {
			continue
		}
		f := gate{index: i, inner: gatesOf(t.Field(i).Type)}
		if name := featureOfTag(tag); name != "" && !strings.HasSuffix(tag, ",requested") {
			f.feature = FeatureSetOf(name)
			if f.feature == 0 {
				panic("protocol: " + t.Name() + "." + t.Field(i).Name + ": unknown feature " + name)
			}
		}
		if f.feature|f.inner.all != 0 {
			g.fields = append(g.fields, f)
			g.all |= f.feature | f.inner.all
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
	if reflect.TypeOf(m) == g.messageType {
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

// isDefault is like reflect.Value.IsZero, except that an empty slice counts as zero, because
// decoding reuses slices.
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
