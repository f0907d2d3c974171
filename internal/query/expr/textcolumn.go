package expr

import (
	"maps"
	"slices"
	"strings"
	"unsafe"
)

// TextKey identifies texts that depend only on the attributes of each subject.
type TextKey struct {
	Attribute Attribute // Topics stands for a set
	Kind      string    // of tags; "" = the set is the topics
	First     bool      // of a set: only its first text in byte order
	Lower     bool      // in lower case
	Days      bool      // of a set: only its earliest day
}

// TextSource is a Source that caches texts. A Source need not be one.
type TextSource interface {
	// TextColumn returns the texts of all rows of the block, or nil if they are not cached.
	TextColumn(key TextKey) *TextColumn
	// SpendTexts is told how many texts a list of instructions has handled one by one.
	SpendTexts(n int)
}

// TextColumn is the texts or sets of a full block, with an inverted index, so that a condition
// tests each distinct text once. It is immutable.
type TextColumn struct {
	key   TextKey
	texts []string  // by row, unless the key is that of a set
	sets  *Sets     // otherwise
	days  []float64 // by row, if the key has Days; such a column has nothing else

	distinct []string // ascending
	rows     []Bits   // that have each of them
	present  Bits     // that have any
	bytes    int
}

// NewTextColumn reads a column from a full block.
func NewTextColumn(key TextKey, from interface {
	Texts(a Attribute, dst []string) []string
	Sets(kind string, dst *Sets) *Sets
}) *TextColumn {
	t := &TextColumn{key: key}
	switch {
	case key.Days:
		t.days = from.Sets(key.Kind, new(Sets)).earliestDays(make([]float64, BlockSize))
		t.bytes = int(unsafe.Sizeof(*t) + unsafe.Sizeof([BlockSize]float64{}))
		return t
	case key.Attribute != Topics:
		t.texts = from.Texts(key.Attribute, make([]string, BlockSize))
	case key.First:
		t.texts = from.Sets(key.Kind, new(Sets)).firsts(make([]string, BlockSize))
	default:
		t.sets = from.Sets(key.Kind, new(Sets))
		if key.Lower {
			t.sets = t.sets.lower(new(Sets), BlockSize)
			for _, text := range t.sets.texts {
				t.bytes += len(text)
			}
		}
		t.bytes += int(unsafe.Sizeof(Sets{})) + stringBytes*cap(t.sets.texts)
	}
	if key.Lower {
		for i, text := range t.texts {
			t.texts[i] = strings.ToLower(text)
			t.bytes += len(t.texts[i])
		}
	}
	t.index()
	t.bytes += int(unsafe.Sizeof(*t)) + stringBytes*(len(t.texts)+cap(t.distinct)) + len(t.rows)*int(unsafe.Sizeof(Bits{}))
	return t
}

const stringBytes = int(unsafe.Sizeof(""))

func (t *TextColumn) index() {
	byText := map[string]Bits{}
	add := func(row int, text string) {
		rows := byText[text]
		rows.Set(row)
		byText[text] = rows
		t.present.Set(row)
	}
	for row := range BlockSize {
		if t.sets != nil {
			for _, text := range t.sets.Of(row) {
				add(row, text)
			}
		} else if t.texts[row] != "" {
			add(row, t.texts[row])
		}
	}
	t.distinct, t.rows = slices.Sorted(maps.Keys(byText)), make([]Bits, len(byText))
	for i, text := range t.distinct {
		t.rows[i] = byText[text]
	}
}

// Bytes returns the memory of the column, without the texts that it shares with the subjects.
func (t *TextColumn) Bytes() int { return t.bytes }

// rowsOf returns the rows that have a text.
func (t *TextColumn) rowsOf(text string) Bits {
	if i, found := slices.BinarySearch(t.distinct, text); found {
		return t.rows[i]
	}
	return Bits{}
}

// matching returns the rows that have a text which passes a test.
func (t *TextColumn) matching(test func(text string) bool) (rows Bits) {
	for i, text := range t.distinct {
		if test(text) {
			rows = rows.Or(t.rows[i])
		}
	}
	return rows
}

// truth returns the condition that is true for some rows, and false for the others that have a
// text.
func (t *TextColumn) truth(rows Bits) Truth { return Truth{rows, without(t.present, rows)} }

// stepCached executes an instruction with the columns of a source, and reports whether it could.
func (f *frame) stepCached(c *code, position int, source TextSource) bool {
	in, key := &c.list[position], TextKey{}
	switch in.code {
	case codeText:
		if key.Attribute = Attribute(in.operand); key.Attribute.OfReport() {
			return false
		}
	case codeSet:
		key = TextKey{Attribute: Topics, Kind: in.text}
	case codeLower, codeLeast, codeDate:
		from := f.columns[in.inputs[0]]
		if from == nil {
			return false
		}
		key = from.key
		key.Lower, key.Days, key.First = in.code == codeLower, in.code == codeDate, key.First || in.code == codeLeast
	default:
		return f.testCached(c, in)
	}
	column := source.TextColumn(key)
	if f.columns[position] = column; column == nil {
		return false
	}
	switch in.bank {
	case bankNumbers:
		f.numbers[in.dst], f.columns[position] = column.days, nil // days have no index
	case bankSets:
		f.sets[in.dst] = column.sets
	default:
		f.texts[in.dst] = column.texts
	}
	return true
}

// testCached is stepCached for a condition on a column and uniform texts.
func (f *frame) testCached(c *code, in *instruction) bool {
	column, other := f.columns[in.inputs[0]], 1
	if column == nil && in.code == codeEqualText {
		column, other = f.columns[in.inputs[1]], 0
	}
	switch dst := &f.truths[in.dst]; {
	case column == nil:
		return false
	case in.code == codeMissingText || in.code == codeMissingSet:
		*dst = Truth{without(FirstBits(BlockSize), column.present), column.present}
	case in.code == codeInList || in.code == codeInItems: // folding has decided an empty list
		list := f.lists[in.list]
		if *dst = column.truth(f.listed(column, list)); list.has("") {
			dst.False = Bits{}
		}
	case !c.list[in.inputs[other]].uniform: // otherwise folding has decided a missing text
		return false
	case in.code == codeEqualText || in.code == codeHas:
		*dst = column.truth(column.rowsOf(f.texts[in.args[other]][0]))
	default:
		y := f.texts[in.args[other]][0]
		*dst = column.truth(column.matching(func(x string) bool { return textsMatch(in.code, x, y) }))
		f.handled += len(column.distinct)
	}
	return true
}

// listed returns the rows that have an item of a list. It looks up whichever side is cheaper.
func (f *frame) listed(column *TextColumn, list *itemSet) (rows Bits) {
	const searchCost = 4 // of a binary search, in lookups of a hash set
	if len(list.items)*searchCost > len(column.distinct) {
		f.handled += len(column.distinct)
		return column.matching(list.has)
	}
	f.handled += len(list.items) * searchCost
	for item := range list.items {
		rows = rows.Or(column.rowsOf(item))
	}
	return rows
}
