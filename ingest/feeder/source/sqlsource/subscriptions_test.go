package sqlsource

import "testing"

func TestANewWorkerMustPassItsPredecessors(t *testing.T) {
	var s succession
	for _, reading := range []struct {
		what    string
		worker  worker
		repeats bool
	}{
		{"the first worker, within a transaction", worker{"1", 150, 100, false}, false},
		{"no worker", worker{}, false},
		{"a successor that waits for the transaction", worker{"2", 100, 100, true}, true},
		{"that successor, further than the first worker was seen", worker{"2", 180, 100, false}, true},
		{"a third worker, after a keepalive within the transaction", worker{"3", 170, 160, false}, true},
		{"that worker after the commit", worker{"3", 210, 200, false}, false},
		{"that worker in the next transaction", worker{"3", 250, 250, false}, false},
		{"a successor in a transaction that began earlier", worker{"4", 250, 250, false}, true},
		{"that successor once it is idle", worker{"4", 250, 250, true}, false},
	} {
		if got := s.note(reading.worker); got != reading.repeats {
			t.Errorf("%s: repeats = %v, want %v", reading.what, got, reading.repeats)
		}
	}
}
