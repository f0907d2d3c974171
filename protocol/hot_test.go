package protocol

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// writtenOut has the layouts of the messages whose codecs are written out.
var writtenOut = map[reflect.Type]*layout{
	reflect.TypeFor[*Snapshot](): layoutOf[Snapshot](), reflect.TypeFor[*Period](): layoutOf[Period](),
	reflect.TypeFor[*Recent](): layoutOf[Recent](), reflect.TypeFor[*Put](): layoutOf[Put](),
	reflect.TypeFor[*Execute](): layoutOf[Execute](), reflect.TypeFor[*ScreenResult](): layoutOfReply[ScreenResult](),
	reflect.TypeFor[*WatchEvent](): layoutOfReply[WatchEvent](),
}

// checkLayout compares the codec of a message with its layout: the same bytes, the same message,
// the same refusals.
func checkLayout(t *testing.T, empty func() Message, payload []byte) {
	t.Helper()
	l := writtenOut[reflect.TypeOf(empty())]
	if l == nil {
		return
	}
	m, byTable := empty(), empty()
	err, tableErr := m.Decode(payload), l.decodeMessage(payload, byTable)
	if (err == nil) != (tableErr == nil) {
		t.Fatalf("%T of %x: %v, by its layout %v", m, payload, err, tableErr)
	}
	if err != nil {
		return
	}
	if diff := cmp.Diff(m, byTable, equal); diff != "" {
		t.Errorf("%T of %x (-codec +layout):\n%s", m, payload, diff)
	}
	wire, tableWire := m.AppendTo(nil), l.appendTo(nil, m)
	if !bytes.Equal(wire, tableWire) {
		t.Errorf("%T is appended as %x, by its layout as %x", m, wire, tableWire)
	}
}

// TestWrittenOutCodecsAreThoseOfTheLayouts compares the codecs that are written out for speed with
// the field tables.
func TestWrittenOutCodecsAreThoseOfTheLayouts(t *testing.T) {
	for _, s := range samples() {
		payload := s.payload()
		checkLayout(t, s.empty, payload)
		for n := range payload { // cut off, and with each byte another one
			checkLayout(t, s.empty, payload[:n:n])
			changed := bytes.Clone(payload)
			changed[n] ^= 0x55
			checkLayout(t, s.empty, changed)
		}
	}
}
