package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkedRankings is the number of random rankings that a peer must compute as the node does.
const checkedRankings = 50

// decoder returns the cells of a response row by row: the subject, then its values, "" if missing.
type decoder func(response []byte) ([]string, error)

// checkRankings compares the responses of the server of a load with those of the subject's node.
func (t *trial) checkRankings(ctx context.Context, load bench.Load, decode decoder) error {
	direct, decodeDirect := t.node.load(rankings, ""), decoder(nativeCells)
	if load.Addresses[0].Scheme == t.node.address("http").Scheme {
		direct, decodeDirect = t.node.load(rankings, "http"), httpData
	}
	next := bench.Queries(bench.RankingOfMany, t.node.market, 1, &bench.Deck{})
	for range checkedRankings {
		q := next()
		want, err := cells(ctx, direct, q, decodeDirect)
		if err != nil {
			return err
		}
		got, err := cells(ctx, load, q, decode)
		if err != nil {
			return err
		}
		if err := equalRows(got, want); err != nil {
			return fmt.Errorf("ranking by %s from offset %d: %w", q.Snapshot.Field, q.Snapshot.Offset, err)
		}
	}
	return nil
}

func cells(ctx context.Context, load bench.Load, q *bench.Query, decode decoder) ([]string, error) {
	response, err := load.Exchange(ctx, q)
	if err != nil {
		return nil, err
	}
	return decode(response)
}

// nativeCells is the decoder of the native protocol.
func nativeCells(response []byte) (all []string, err error) {
	_, payload, err := protocol.DecodeReply(response[protocol.FramePrefix:])
	if err != nil {
		return nil, err
	}
	var r protocol.Result
	if err := r.Decode(payload); err != nil {
		return nil, err
	}
	for row, s := range r.Subjects {
		all = append(all, s.Key)
		for column := range len(r.Values) / r.Rows() { // a response does not repeat the IDs
			all = append(all, valueText(r.Value(row, column)))
		}
	}
	return all, nil
}

// httpData is the decoder of the JSON endpoints. It returns their data as one cell.
func httpData(response []byte) ([]string, error) {
	_, body, _ := bytes.Cut(response, []byte("\r\n\r\n"))
	var envelope struct{ Data json.RawMessage }
	if err := json.Unmarshal(body, &envelope); err != nil || len(envelope.Data) == 0 {
		return nil, fmt.Errorf("a response without data: %.200q", response)
	}
	return []string{string(envelope.Data)}, nil
}

// valueText returns a value as a cell.
func valueText(v float64) string {
	if math.IsNaN(v) {
		return ""
	}
	return strconv.FormatFloat(v, 'g', -1, 64)
}

// maxRelativeError allows for peers that print 15 digits, or sum in another order.
const maxRelativeError = 1e-9

// equalRows compares a peer's cells with ours, numbers by value. An empty result proves nothing,
// and is an error too.
func equalRows(got, want []string) error {
	if len(got) != len(want) || len(want) == 0 {
		return fmt.Errorf("%w: the peer returned %d cells, the node %d", errMismatch, len(got), len(want))
	}
	for i := range want {
		a, errA := strconv.ParseFloat(got[i], 64)
		b, errB := strconv.ParseFloat(want[i], 64)
		if same := got[i] == want[i] || errA == nil && errB == nil && math.Abs(a-b) <= maxRelativeError*math.Abs(b); !same {
			return fmt.Errorf("%w: cell %d is %.200q at the peer and %.200q at the node", errMismatch, i+1, got[i], want[i])
		}
	}
	return nil
}

// screenCells returns the subjects and the numbers of a result, row by row.
func screenCells(r *protocol.ScreenResult) (all []string) {
	for i := range r.Rows {
		all = append(all, r.Rows[i].Subject)
		for _, column := range r.Columns {
			all = append(all, valueText(column.Numbers[i]))
		}
	}
	return all
}

// agree checks that a result equals that of the first side that was asked about the same date.
func (t *trial) agree(date int64, result []string) error {
	if len(result) == 0 {
		return errNoRows
	}
	if other, ok := t.screened[date]; ok {
		return equalRows(result, other)
	}
	t.screened[date] = result
	return nil
}
