package protocol

import (
	"errors"
	"testing"
)

func FuzzPanel(f *testing.F)      { fuzzMessage(f, fresh[Panel]) }
func FuzzPanelBatch(f *testing.F) { fuzzMessage(f, fresh[PanelBatch]) }

func TestInconsistentPanelBatchesAreRejected(t *testing.T) {
	for name, damage := range map[string]func(*PanelBatch){
		"no time":      func(b *PanelBatch) { b.Times = nil },
		"no key":       func(b *PanelBatch) { b.Subjects[0] = 1 },
		"no value":     func(b *PanelBatch) { b.Columns[0].Numbers = nil },
		"wrong list":   func(b *PanelBatch) { b.Columns[0].Type = ValueText },
		"two lists":    func(b *PanelBatch) { b.Columns[0].Texts = []string{"x"} },
		"unknown type": func(b *PanelBatch) { b.Columns[0].Type = ValueCondition + 1 },
	} {
		b := PanelBatch{Keys: []string{"a"}, Subjects: []uint32{0}, Times: []int64{1}, Columns: []PanelValues{{Numbers: []float64{1}}}}
		damage(&b)
		if err := new(PanelBatch).Decode(b.AppendTo(nil)); !errors.Is(err, ErrProtocol) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := new(PanelBatch).Decode([]byte{markFixArray | 5, 0, 0, 0, markNil, markBin8, 1, 0}); !errors.Is(err, ErrProtocol) {
		t.Errorf("a part of a number: %v", err)
	}
}
