package pit

import "github.com/kamaitachi/kamaitachi/internal/query/expr"

// This file implements of() with a computed key, such as of(tag("currency"), fx.usd). It divides
// the rows into ranges with equal keys, and treats each range like a call with a fixed key
// (walkToSubject). Many subjects usually have the same key, so their equal steps are merged.

// keyedWalk is the working memory of a walk for the function of() with a computed key, in which
// each row may lead to a different subject.
type keyedWalk struct {
	// runs collects consecutive rows of one group that have the same key.
	runs []stepRun
	// rows maps each step that later groups may share to its row in the current batch. A step can
	// be shared if it is the only step of its group.
	rows map[keyedStep]int32
	// byKey is like rows, for a walk from subjects that visits no report. All subjects have one
	// moment, so the key alone decides their step.
	byKey map[string]int32
}

// keyedStep identifies a step regardless of its group.
type keyedStep struct {
	subject        uint32
	position, view int32
}

// walkToKeys adds the steps of of() for a group of rows, each of which has its own key. It divides
// the rows into ranges with equal keys, and calls walkToKey for each range. Rows without a report
// do not end a range.
func (w *walker) walkToKeys(runs []stepRun, row int32) {
	k, keys := &w.keyed, w.spec.Keys
	if w.out.rows == 0 {
		// A new batch has begun, so the steps of the previous batch are gone.
		clear(k.rows)
		clear(k.byKey)
	}
	// The current range begins at rangeStart, and its rows have this key.
	rangeStart := row
	key := keys.At(int(row))
	k.runs = k.runs[:0]
	for _, rest := range runs {
		for rest.length > 0 {
			if next := keys.At(int(row)); next != key && rest.position != noReport {
				w.walkToKey(key, rangeStart)
				rangeStart, key = row, next
				k.runs = k.runs[:0]
			}
			// Move the leading rows of the run that have this key to k.runs.
			prefix := rest
			prefix.length = 1
			for prefix.length < rest.length && (rest.position == noReport || keys.At(int(row+prefix.length)) == key) {
				prefix.length++
			}
			k.runs = append(k.runs, prefix)
			row += prefix.length
			rest.position += prefix.length
			rest.length -= prefix.length
		}
	}
	w.walkToKey(key, rangeStart)
}

// walkToKey adds the steps for the rows in w.keyed.runs, which begin at the given row and all lead
// to the subject with the given key. The steps form a new group, because all steps of a group must
// have the same subject.
func (w *walker) walkToKey(key string, row int32) {
	if key == "" {
		// The key is missing, so the rows get no steps.
		return
	}
	out := &w.out
	keyDecides := w.outer.ofBlock && out.table == nil
	if step, ok := w.keyed.byKey[key]; ok && keyDecides {
		out.windows = append(out.windows, expr.Window{Row: row, From: step, To: step + 1})
		return
	}
	rowsBefore, windowsBefore := out.rows, len(out.windows)
	// The new group needs a number that no earlier group of the batch has. The count of steps so
	// far is such a number, because every group with steps increases it.
	w.group = int32(rowsBefore)
	w.walkToSubject(key, w.keyed.runs, row)
	addedOneStep := out.rows == rowsBefore+1 && len(out.windows) == windowsBefore+1
	if addedOneStep {
		w.keyed.shareLast(out)
	}
	if addedOneStep && keyDecides {
		if w.keyed.byKey == nil {
			w.keyed.byKey = map[string]int32{}
		}
		w.keyed.byKey[key] = out.windows[len(out.windows)-1].From
	}
}

// shareLast replaces the last step with an equal earlier step, if there is one. The argument of
// of() is then evaluated once for each key, instead of once for each subject.
func (k *keyedWalk) shareLast(out *steps) {
	last := out.runs[len(out.runs)-1]
	window := &out.windows[len(out.windows)-1]
	step := keyedStep{last.subject, last.position, last.view}
	if row, ok := k.rows[step]; ok {
		window.From, window.To = row, row+1
		out.runs = out.runs[:len(out.runs)-1]
		out.rows--
		return
	}
	if k.rows == nil {
		k.rows = map[keyedStep]int32{}
	}
	k.rows[step] = window.From
}
