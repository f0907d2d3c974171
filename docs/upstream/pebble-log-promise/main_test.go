package main

import "testing"

// If this fails because Pebble was fixed, update README.md and the store's FORMAT.md. The store's
// own checks remain valid.
func TestPebbleLosesSyncedCommitsInSilence(t *testing.T) {
	if lost, err := run(scenes[:1]); err != nil || lost != 0 {
		t.Errorf("control: %d lost, %v; want damage that is found", lost, err)
	}
	for _, sc := range scenes[1:] {
		got, opening, err := sc.play()
		if err != nil {
			t.Fatal(err)
		}
		if opening != nil || got == 0 || got == commits {
			t.Errorf("%s: %d of %d commits, opening: %v; want some lost in silence", sc.name, got, commits, opening)
		}
	}
}
