package caches

import (
	"slices"
	"testing"
)

func TestEveryMemberHasAName(t *testing.T) {
	if members := slices.Collect(All.Members); len(members) != len(names) {
		t.Fatalf("%d members have %d names", len(members), len(names))
	}
	if got, want := (Chunks | Sweeps | Replies).String(), "chunks, sweeps, replies"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
