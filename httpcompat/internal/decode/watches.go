package decode

import (
	"fmt"
	"slices"
	"strings"
)

// maxWatches is the maximum number of watches in one stream, and maxWatchID that of the bytes of an
// ID.
const maxWatches, maxWatchID = 256, 128

// Watch is an item of POST /api/v2/watch.
type Watch struct {
	ID    string
	Kind  string // the field that has its query
	Query []byte
}

// Watches is the body of POST /api/v2/watch. It does not refer to the request.
type Watches struct {
	List     []Watch
	MinIndex uint64
}

var watchesFields = map[string]func(*Watches, *reader){
	"watches": func(w *Watches, r *reader) { w.List = nil; readItems(r, maxWatches, func() { w.readWatch(r) }) },
	"min_index": func(w *Watches, r *reader) {
		n := r.OptionalInt()
		if w.MinIndex = uint64(n); n < 0 {
			r.Fail("%d is not an applied index", n)
		}
	},
}

var watchFields = map[string]func(*Watch, *reader){
	"id":     func(w *Watch, r *reader) { w.ID = strings.Clone(r.Text()) },
	"screen": (*Watch).readQuery, "snapshot": (*Watch).readQuery, "select_snapshot": (*Watch).readQuery,
}

// Watches decodes the watches of a stream, apart from their queries.
func (d *Decoder) Watches(data []byte) (w Watches, err error) {
	if err = readFields(d.strict(data), &w, watchesFields); err == nil && len(w.List) == 0 {
		err = FieldError("watches", "at least one is required")
	}
	return w, err
}

func (w *Watches) readWatch(r *reader) {
	var one Watch
	readObject(r, &one, watchFields)
	switch r.Field = fmt.Sprintf("watches[%d]", len(w.List)); {
	case one.Kind == "":
		r.Fail("one of screen, snapshot and select_snapshot is required")
	case one.ID == "" || len(one.ID) > maxWatchID || slices.ContainsFunc(w.List, func(other Watch) bool { return other.ID == one.ID }):
		r.Fail("an id of 1 to %d bytes is required, which no other watch has", maxWatchID)
	}
	w.List = append(w.List, one)
}

func (w *Watch) readQuery(r *reader) {
	if w.Kind != "" {
		r.Fail("a watch has only one query")
	}
	w.Kind = strings.Clone(r.Field)
	start := r.Offset()
	r.Skip()
	w.Query = []byte(r.Since(start))
}
