package faketest_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

type mover struct {
	Subject  string
	Return1D float64
}

func topMovers(ctx context.Context, db client.Reader) ([]mover, error) {
	return client.Fetch[mover](ctx, db, &protocol.Snapshot{Topic: "us_listed", Ranking: protocol.Ranking{Field: "return_1d"}})
}

type fakeReader struct{ client.Reader }

func (fakeReader) Query(_ context.Context, _ protocol.Query, r *protocol.Result, _ ...client.CallOption) error {
	r.Subjects = []*protocol.Subject{{Key: "us:AAPL"}, {Key: "us:MSFT"}}
	r.IDs = []string{"return_1d"}
	r.Values = []float64{0.03, 0.01} // column by column; protocol.Missing is a missing value
	return nil
}

func TestTopMovers(t *testing.T) {
	movers, err := topMovers(t.Context(), fakeReader{})
	if err != nil || !slices.Equal(movers, []mover{{"us:AAPL", 0.03}, {"us:MSFT", 0.01}}) {
		t.Errorf("got %v, %v", movers, err)
	}
}

// cannedScreens responds to every screen with its result.
type cannedScreens struct {
	client.Reader
	result protocol.ScreenResult
}

func (c cannedScreens) Screen(_ context.Context, _ *protocol.Screen, r *protocol.ScreenResult, _ ...client.CallOption) error {
	*r = c.result
	return nil
}

func TestAFakeScreenHasATotalAndADelay(t *testing.T) {
	fake := cannedScreens{result: protocol.ScreenResult{Total: 7, Kept: 7, Stale: protocol.Staleness{Code: protocol.NoticeDataLate},
		Rows: []protocol.ScreenRow{{Subject: "a"}}, Columns: []protocol.ScreenValues{{Name: "return_1d", Numbers: []float64{2}}}}}
	var stale protocol.Staleness
	got, err := client.FetchResult[mover](t.Context(), fake, &protocol.Screen{}, client.StaleInto(&stale))
	if err != nil || !slices.Equal(got.Rows, []mover{{"a", 2}}) || got.Total != 7 || !got.More || stale != fake.result.Stale {
		t.Errorf("got %+v with the delay %+v, %v", got, stale, err)
	}
}

// recordedWrites keeps the writes that it gets.
type recordedWrites []*protocol.Put

func (r *recordedWrites) Put(_ context.Context, w *protocol.Put, _ ...client.CallOption) (uint64, error) {
	*r = append(*r, w)
	return uint64(len(*r)), nil
}

func TestAFakeWriterGetsTheReports(t *testing.T) {
	type bar struct {
		Subject    string
		ReportDate time.Time
		Close      float64
	}
	var writes recordedWrites
	index, err := client.PutStructs(t.Context(), &writes, "px", []bar{{"a", time.Unix(0, 0).UTC(), 5}})
	if err != nil || index != 1 || writes[0].Table != "px" || writes[0].Reports[0].Values[0] != 5 {
		t.Errorf("got the index %d and %+v, %v", index, writes, err)
	}
}
