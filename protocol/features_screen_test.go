package protocol

import (
	"bytes"
	"testing"
)

func TestOlderClientsGetNoScreenDetailsEvenInsideAPage(t *testing.T) {
	old, plain := AllFeatures()&^FeatureSetOf(FeatureScreenDetails), &ScreenResult{Universe: 3}
	for _, result := range []*ScreenResult{plain, {Universe: 3, Unknown: 2}, {Universe: 3, Formats: []string{"0%"}}} {
		for op, pair := range map[Op][2]Message{
			OpScreen: {result, plain}, OpBacktest: {result, plain}, OpExecuteScreen: {result, plain},
			OpPage: {&PageResult{Result: result.AppendTo(nil), Op: OpScreen}, &PageResult{Result: plain.AppendTo(nil)}},
		} {
			for have, want := range map[FeatureSet][]byte{AllFeatures(): pair[0].AppendTo(nil), old: pair[1].AppendTo(nil)} {
				if m, err := op.Downgrade(pair[0], have); err != nil || !bytes.Equal(m.AppendTo(nil), want) {
					t.Errorf("%s: a node sends %+v, %v", op, m, err)
				}
				if got, err := op.DowngradePayload(pair[0].AppendTo(nil), have); err != nil || !bytes.Equal(got, want) {
					t.Errorf("%s: a gateway sends %x, want %x; %v", op, got, want, err)
				}
			}
		}
	}
}
