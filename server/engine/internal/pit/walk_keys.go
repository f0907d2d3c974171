package pit

// keyedWalk is the working memory of a walk to subjects whose keys are computed.
type keyedWalk struct {
	runs []stepRun           // consecutive rows of one group that have the same key
	rows map[keyedStep]int32 // the steps of this batch that are the only one of their group
}

// keyedStep is a step without its group.
type keyedStep struct {
	subject        uint32
	position, view int32
}

// toKeys adds the steps that of() takes for a group of rows, each of which has its own key.
func (w *walker) toKeys(runs []stepRun, row int32) {
	k, keys := &w.keyed, w.spec.Keys
	if w.out.rows == 0 {
		clear(k.rows)
	}
	first, key := row, keys.At(int(row))
	k.runs = k.runs[:0]
	for _, rest := range runs {
		for rest.length > 0 {
			if next := keys.At(int(row)); next != key && rest.position != noReport {
				w.toKey(key, first)
				first, key, k.runs = row, next, k.runs[:0]
			}
			same := rest
			same.length = 1
			for same.length < rest.length && (rest.position == noReport || keys.At(int(row+same.length)) == key) {
				same.length++
			}
			k.runs = append(k.runs, same)
			row += same.length
			rest.position += same.length
			rest.length -= same.length
		}
	}
	w.toKey(key, first)
}

// toKey adds the steps of keyedWalk.runs. They are a new group, because a group has one subject.
func (w *walker) toKey(key string, row int32) {
	if key == "" {
		return
	}
	out := &w.out
	rows, windows := out.rows, len(out.windows)
	w.group = int32(rows)
	w.toSubject(key, w.keyed.runs, row)
	if out.rows == rows+1 && len(out.windows) == windows+1 {
		w.keyed.shareLast(out)
	}
}

// shareLast replaces the last step by an equal earlier step, if there is one. The argument is then
// evaluated once for each key, instead of once for each subject.
func (k *keyedWalk) shareLast(out *steps) {
	last, window := out.runs[len(out.runs)-1], &out.windows[len(out.windows)-1]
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
