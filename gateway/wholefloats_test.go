package gateway

import (
	"bytes"
	"encoding/binary"
	"net"
	"reflect"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// withFloats returns a msgpack value with a float64 in place of each integer.
func withFloats(t *testing.T, encoded []byte) []byte {
	t.Helper()
	var convert func(v any) any
	convert = func(v any) any {
		switch r := reflect.ValueOf(v); {
		case r.CanInt():
			return float64(r.Int())
		case r.CanUint():
			return float64(r.Uint())
		}
		list, _ := v.([]any)
		for i := range list {
			list[i] = convert(list[i])
		}
		return v
	}
	var v any
	if err := msgpack.Unmarshal(encoded, &v); err != nil {
		t.Fatal(err)
	}
	converted, err := msgpack.Marshal(convert(v))
	if err != nil {
		t.Fatal(err)
	}
	return converted
}

// floatFrame returns the frame of a request whose header has only floats.
func floatFrame(t *testing.T, h protocol.RequestHeader, payload []byte) []byte {
	t.Helper()
	// nil stands in for the payload, and is cut off again.
	header := withFloats(t, protocol.Empty{}.AppendTo(protocol.BeginRequest(nil, &h))[protocol.FramePrefix:])
	body := append(header[:len(header)-1], payload...)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

// exchangeFloats is like exchange, but sends floats in place of all integers.
func exchangeFloats(t *testing.T, nc net.Conn, op protocol.Op, m protocol.Message) []byte {
	t.Helper()
	sent := protocol.RequestHeader{ID: 1 << 40, Op: op, Deadline: 60_000}
	if !op.Writes() {
		sent.Flags, sent.MinIndex = protocol.FlagAtLeast, 1
	}
	if _, err := nc.Write(floatFrame(t, sent, withFloats(t, m.AppendTo(nil)))); err != nil {
		t.Fatal(err)
	}
	h, payload, err := hear(nc)
	if err != nil || h.Code != protocol.CodeOK || h.ID != sent.ID {
		t.Fatalf("%s: %+v, %q, %v", op, h, payload, err)
	}
	return payload
}

// lateDate lies after 2106, so JavaScript's libraries write it as a float.
const lateDate = 5_000_054_400

var (
	lateRanking = &protocol.Snapshot{View: question.View, Ranking: protocol.Ranking{Limit: 1},
		Subjects: []string{"s", "u"}, Timestamp: protocol.At(lateDate)}
	lateScreen = &protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "a"}}, At: protocol.At(lateDate), Limit: 5}
	latePut    = &protocol.Put{IDs: []string{"a"}, Origin: protocol.Origin{Client: protocol.ClientID{1}, Sequence: 1 << 40},
		Reports: []protocol.Report{{Subject: "u", ReportDate: lateDate, Values: []float64{7}}}}
	lateRange = protocol.Range{From: protocol.At(lateDate), To: protocol.At(lateDate)}
	lateReads = map[protocol.Op]protocol.Message{
		protocol.OpSnapshot: lateRanking,
		protocol.OpPeriod:   &protocol.Period{View: question.View, Subjects: []string{"u"}, Range: lateRange},
		protocol.OpRecent:   &protocol.Recent{View: question.View, Subjects: []string{"u"}, Periods: []int64{lateDate}},
		protocol.OpScreen:   lateScreen,
		protocol.OpBacktest: &protocol.Backtest{Screen: protocol.Screen{Columns: lateScreen.Columns}, Dates: []int64{lateDate},
			Known: protocol.KnownAtDate},
	}
)

func TestWholeFloatsCountAsIntegersAtANodeAndAGateway(t *testing.T) {
	for _, name := range []string{"node", "gateway"} {
		t.Run(name, func(t *testing.T) {
			addr := realNode(t).Addr()
			if name == "gateway" {
				addr = before(t, wire.Limits{}, addr.String()).Addr()
			}
			nc := greetWith(t, addr, protocol.AllFeatures().Names()...)
			exchangeFloats(t, nc, protocol.OpPut, latePut)
			for op, m := range lateReads {
				got, want := exchangeFloats(t, nc, op, m), exchange(t, nc, op, m)
				if !bytes.Equal(got, want) || !bytes.Contains(got, []byte("\xa1u")) {
					t.Errorf("%s: %q, want %q with the subject u", op, got, want)
				}
			}

			query := withFloats(t, lateRanking.AppendTo(nil))
			var handle protocol.Handle
			if err := handle.Decode(exchangeFloats(t, nc, protocol.OpPrepare, &protocol.Prepare{Op: protocol.OpSnapshot, Query: query})); err != nil {
				t.Fatal(err)
			}
			execute := &protocol.Execute{Handle: handle.Number, Change: protocol.Change{Timestamp: protocol.At(lateDate + 1)}}
			if got, want := exchangeFloats(t, nc, protocol.OpExecute, execute), exchange(t, nc, protocol.OpSnapshot, lateRanking); !bytes.Equal(got, want) {
				t.Errorf("a prepared ranking: %q, want %q", got, want)
			}

			var page protocol.PageResult
			if err := page.Decode(exchangeFloats(t, nc, protocol.OpPage, &protocol.Page{Op: protocol.OpSnapshot, Query: query})); err != nil || page.Next == "" {
				t.Fatalf("the first page: %+v, %v", page, err)
			}
			exchange(t, nc, protocol.OpPage, &protocol.Page{Op: protocol.OpSnapshot, Query: query, Cursor: page.Next})
		})
	}
}

// These rankings form a bundle, which carries their headers unchanged.
func TestABundleMayHaveHeadersWithFloats(t *testing.T) {
	node := &bundling{answer: answerAll}
	nc := speak(t, before(t, wire.Limits{}, scripted(t, withBundles, node.reply)))
	var frames []byte
	for id := range uint64(4) {
		h, payload, err := protocol.DecodeRequest(frameOf(protocol.RequestHeader{ID: id + 1})[protocol.FramePrefix:])
		if err != nil {
			t.Fatal(err)
		}
		frames = append(frames, floatFrame(t, h, payload)...)
	}
	if _, err := nc.Write(frames); err != nil {
		t.Fatal(err)
	}
	for id, code := range hearEach(t, nc, 4) {
		if code != protocol.CodeOK {
			t.Errorf("request %d has the code %v", id, code)
		}
	}
}
