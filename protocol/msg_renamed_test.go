package protocol

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

func TestOnlyClientsWithTheFeatureGetRenamedKeys(t *testing.T) {
	renamed := []Renamed{{From: "FB", To: "META"}}
	result := func(renamed []Renamed) Message {
		return &Result{Subjects: []*Subject{{Key: "META"}}, Values: []float64{1}, Renamed: renamed}
	}
	screen := func(renamed []Renamed) Message {
		return &ScreenResult{Total: 1, Rows: []ScreenRow{{Subject: "META"}}, Unknown: 2, Renamed: renamed}
	}
	pageOf := func(op Op, inner func([]Renamed) Message) func([]Renamed) Message {
		return func(renamed []Renamed) Message {
			page := &PageResult{Result: inner(renamed).AppendTo(nil), Next: "next"}
			if op.ListsRenamed(page.Result) {
				page.RenamedIn = op
			}
			return page
		}
	}
	for _, tt := range []struct {
		op       Op
		response func([]Renamed) Message
	}{
		{OpSnapshot, result}, {OpExecute, result}, {OpScreen, screen}, {OpBacktest, screen},
		{OpPage, pageOf(OpSnapshot, result)}, {OpPage, pageOf(OpScreen, screen)},
		{OpPanel, func(renamed []Renamed) Message { return &PanelBatch{Total: 1, Renamed: renamed} }},
	} {
		whole, plain := tt.response(renamed).AppendTo(nil), tt.response(nil).AppendTo(nil)
		if bytes.Equal(whole, plain) {
			t.Fatalf("%s does not encode the keys", tt.op)
		}
		for have, want := range map[FeatureSet][]byte{AllFeatures(): whole, AllFeatures() &^ FeatureSetOf(FeatureFormerKeys): plain} {
			if m, err := tt.op.Downgrade(tt.response(renamed), have); err != nil || !bytes.Equal(m.AppendTo(nil), want) {
				t.Errorf("%s: the message for %b is %+v, %v", tt.op, have, m, err)
			}
			if payload, err := tt.op.DowngradePayload(whole, have); err != nil || !bytes.Equal(payload, want) {
				t.Errorf("%s: the payload for %b is %x, %v; want %x", tt.op, have, payload, err, want)
			}
		}
	}
}

func TestAWatchKeepsItsRenamedKeysUntilTheNextPage(t *testing.T) {
	page := func(price float64, renamed ...Renamed) *ScreenResult {
		return &ScreenResult{Rows: []ScreenRow{{Subject: "META"}}, Columns: []ScreenValues{{Name: "close", Numbers: []float64{price}}}, Renamed: renamed}
	}
	var sent, have *ScreenResult
	for i, next := range []*ScreenResult{page(1), page(1, Renamed{"FB", "META"}), page(2, Renamed{"FB", "META"}), page(2)} {
		var event WatchEvent
		err := event.Decode(DiffPages(sent, next).AppendTo(nil))
		if err == nil {
			have, err = event.Apply(have)
		}
		if err != nil || !slices.Equal(have.Renamed, next.Renamed) || (event.Kind == WatchChange) != (i == 2) {
			t.Fatalf("page %d: a %s gave %+v, %v", i, event.Kind, have, err)
		}
		sent = next
	}
}

func TestTheKeysOfAFormerKeyErrorCanBeRead(t *testing.T) {
	for _, want := range []Renamed{{From: "us:FB", To: "us:META"}, {From: `a" was renamed to "b`, To: `苹果\\`}} {
		sent := AsError(fmt.Errorf("shard 2: %w", FormerKeyError(want, "; or else")))
		if got, ok := RenamedInError(sent); !ok || got != want {
			t.Errorf("%v: %+v, %t", sent, got, ok)
		}
	}
	if got, ok := RenamedInError(Errorf(CodeBadRequest, formerKeyMessage, "a", "b")); ok {
		t.Errorf("an error without the detail: %+v", got)
	}
}
