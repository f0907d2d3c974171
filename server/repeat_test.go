package server

import (
	"errors"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestARepeatedWriteIsAnsweredAsItWasTheFirstTime(t *testing.T) {
	n, _ := startNode(t, memory())
	p := dial(t, n)
	h := hello()
	h.Features = []string{"levitation", protocol.FeatureRepeats}
	var w protocol.Welcome
	p.ask(protocol.OpHello, h).decode(t, &w)
	if !slices.Equal(w.Features, []string{protocol.FeatureRepeats}) {
		t.Errorf("features %q", w.Features)
	}
	put := &protocol.Put{Reports: []protocol.Report{{Subject: "33:300033", Values: []float64{1}}},
		Origin: protocol.Origin{Client: protocol.ClientID{1}, Sequence: 1}}
	first := p.ask(protocol.OpPut, put)
	p.ask(protocol.OpPut, &protocol.Put{})
	again := p.ask(protocol.OpPut, put)
	if first.h.Code != protocol.CodeOK || again.h.Code != protocol.CodeOK || first.h.Applied != again.h.Applied {
		t.Errorf("answered %+v, then %+v", first.h, again.h)
	}
}

// A repeat is not judged by the state that the first time, or a later write, has left.
func TestARepeatedWriteSucceedsWhereANewOneWouldBeRefused(t *testing.T) {
	reports := []protocol.Report{{Subject: "33:300033", Values: []float64{1}}}
	removeTable := protocol.Remove{Kind: protocol.RemoveTable, Table: "other"}
	for name, tt := range map[string]struct {
		write   protocol.WriteMessage
		between *protocol.Remove
	}{
		"rename":           {write: &protocol.Rename{From: "33:300033", To: "renamed"}},
		"remove table":     {write: new(removeTable)},
		"remove indicator": {write: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "other", Indicator: "a"}},
		"remove import":    {write: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{1}}},
		"put":              {&protocol.Put{Table: "other", Reports: reports}, new(removeTable)},
		"delete":           {&protocol.Delete{Table: "other", Subjects: []string{"33:300033"}}, new(removeTable)},
	} {
		t.Run(name, func(t *testing.T) {
			n, _ := startNode(t, memory())
			write := func(m protocol.WriteMessage) uint64 {
				t.Helper()
				index, err := n.write(t.Context(), protocol.WriteOf(m))
				if err != nil {
					t.Fatalf("%v: %v", m.Op(), err)
				}
				return index
			}
			write(&protocol.PutTables{Tables: []protocol.Table{{Name: "other", DefaultReportType: "annual",
				Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}}}}})
			write(&protocol.Put{Table: "other", Reports: reports, Import: protocol.ImportID{1}})
			origin := tt.write.WriteOrigin()
			*origin = protocol.Origin{Client: protocol.ClientID{1}, Sequence: 1}
			first := write(tt.write)
			if tt.between != nil {
				write(tt.between)
			}
			again := protocol.WriteOf(tt.write)
			if index, err := n.write(t.Context(), again); err != nil || index != first || !again.Removed.Repeated {
				t.Errorf("the repeat of entry %d is answered with %d, %+v, %v", first, index, again.Removed, err)
			}
			origin.Sequence++
			var refused *protocol.Error
			if _, err := n.write(t.Context(), protocol.WriteOf(tt.write)); !errors.As(err, &refused) {
				t.Errorf("the same as a new write is answered with %v, want it refused", err)
			}
		})
	}
}
