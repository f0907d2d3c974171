package protocol

import "strings"

// OfTopics is ListValues.Of of topics. TagPrefix with a kind is that of tags.
const OfTopics = "topic"

// ListValues asks which topics there are, or which texts of a kind of tag, and how many subjects
// carry each.
type ListValues struct {
	Of    string `wire:"of"`    // OfTopics, or "tag." and a kind
	Topic string `wire:"topic"` // counts only subjects of this topic; "" = all. An unknown topic is ErrNotFound
	After string `wire:"after"` // only values greater than this
	Limit int    `wire:"limit"` // values; 0 = DefaultSearchLimit; at most MaxLimit, or All
	// At is the moment whose topics and tags count; not given = now.
	At Instant `wire:"at"`
	// Permitted counts only the subjects that have a report in one of these tables; empty = all.
	// Nodes and gateways set it for a restricted user.
	Permitted []string `wire:"permitted,max=maxList,feature=grants"`
}

var listValuesLayout = layoutOf[ListValues]()

// AppendTo appends the message.
func (l *ListValues) AppendTo(dst []byte) []byte { return listValuesLayout.appendTo(dst, l) }

// Decode reads the message.
func (l *ListValues) Decode(payload []byte) error {
	return listValuesLayout.decodeMessage(payload, l)
}

// Kind returns the kind of tag whose texts are asked for; "" = topics are.
func (l *ListValues) Kind() (kind string, err error) {
	kind, isTag := strings.CutPrefix(l.Of, TagPrefix)
	switch {
	case l.Of == OfTopics:
		return "", nil
	case !isTag || kind == "":
		return "", Errorf(CodeBadRequest, "of: %.40q is neither topic nor tag.KIND", l.Of)
	}
	return kind, nil
}

// ValueCount is a value and how many subjects carry it.
type ValueCount struct {
	Value    string `wire:"value"`
	Subjects int    `wire:"subjects"`
}

// ValueList answers ListValues: values byte by byte in order. A kind that no subject has gives
// none.
type ValueList struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale  Staleness
	Values []ValueCount `wire:"values,max=MaxLimit"`
}
