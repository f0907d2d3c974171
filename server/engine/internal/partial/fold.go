package partial

import (
	"maps"
	"slices"
)

// Value describes a mergeable value: it passes each field, in a fixed order, to the method of a
// Fold that says how the field merges. This one description encodes, merges and decodes it.
type Value func(f *Fold)

// Encode returns the value as a message.
func (v Value) Encode() []byte {
	var f Fold
	v(&f)
	return f.out
}

// Merge adds the value of another shard.
func (v Value) Merge(part []byte) error { return v.read(&Fold{in: NewReader(part)}) }

// Replace sets the value to a merged one, which includes it.
func (v Value) Replace(merged []byte) error {
	return v.read(&Fold{in: NewReader(merged), replace: true})
}

func (v Value) read(f *Fold) error {
	v(f)
	return f.in.Close()
}

// Fold visits the fields of a Value.
type Fold struct {
	out     Writer
	in      *Reader // nil = the value is being encoded
	replace bool
}

// Sum merges counts.
func (f *Fold) Sum(counts ...*int) {
	for _, n := range counts {
		switch {
		case f.in == nil:
			f.out.Int(*n)
		case f.replace:
			*n = f.in.Int()
		default:
			*n += f.in.Int()
		}
	}
}

// Max keeps the largest number.
func (f *Fold) Max(n *int64) {
	if f.in == nil {
		f.out.Int64(*n)
	} else {
		*n = max(*n, f.in.Int64())
	}
}

// Min keeps the smallest number.
func (f *Fold) Min(n *int64) {
	if f.in == nil {
		f.out.Int64(*n)
	} else {
		*n = min(*n, f.in.Int64())
	}
}

// Any keeps whether something is true on any shard.
func (f *Fold) Any(flags ...*bool) {
	for _, b := range flags {
		if f.in == nil {
			f.out.Bool(*b)
		} else {
			*b = f.in.Bool() || *b
		}
	}
}

// Least keeps the smallest text that is not empty. It thus also passes on what only one shard has.
func (f *Fold) Least(text *string) {
	if f.in == nil {
		f.out.String(*text)
	} else if other := f.in.String(); other != "" && (*text == "" || other < *text) {
		*text = other
	}
}

// Map merges the entries of equal keys. An absent entry counts as the zero value.
func Map[V any](f *Fold, m *map[string]V, fields func(*V)) {
	if f.in == nil {
		f.out.Int(len(*m))
		for _, key := range slices.Sorted(maps.Keys(*m)) {
			v := (*m)[key]
			f.out.String(key)
			fields(&v)
		}
		return
	}
	for range f.in.Len() {
		if *m == nil {
			*m = map[string]V{}
		}
		key := f.in.String()
		v := (*m)[key]
		fields(&v)
		(*m)[key] = v
	}
}

// Counts merges counts by name.
func (f *Fold) Counts(m *map[string]int) { Map(f, m, func(n *int) { f.Sum(n) }) }
