package protocol

import "testing"

func TestOnlyQueriesAndScreensCanBeFetchedOrWatched(t *testing.T) {
	for op := range MaxOp + 1 {
		o := op.Operation()
		if o.Request == nil {
			continue
		}
		_, fetchable := o.Request().(Fetchable)
		if want := o.Kind == KindQuery && op != OpExecute || op == OpScreen; fetchable != want {
			t.Errorf("%s is Fetchable: %t, want %t", op, fetchable, want)
		}
		_, watchable := o.Request().(Watchable)
		if _, err := (&Watch{Op: op}).Open(); watchable != (err == nil) {
			t.Errorf("%s is Watchable: %t, but a watch of it opens with the error %v", op, watchable, err)
		}
	}
}
