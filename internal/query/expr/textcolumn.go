package expr

import (
	"maps"
	"slices"
	"strings"
	"unsafe"
)

// Comparing texts row by row is slow, and the attributes and tags of subjects rarely change. A
// Source may therefore cache them for each block, as a TextColumn with an index from each distinct
// text to its rows. The condition category = "bank" then takes one lookup for the whole block.
//
// A TextKey names such a column by what is read and by the conversions that follow. For example,
// lower(name) has the key {Attribute: Name, Lower: true}. The second half of this file executes
// instructions with cached columns.

// TextKey identifies a column of texts that depends only on the attributes and tags of each
// subject.
type TextKey struct {
	// Attribute is the attribute that is read. The value Topics stands for any set of texts,
	// whether topics or tags, and Kind then selects the set. See readsSet.
	Attribute Attribute
	// Kind is the kind of the tags, or empty for the topics.
	Kind string
	// First reduces a set to its first text in byte order.
	First bool
	// Lower converts the texts to lower case.
	Lower bool
	// Days parses the texts of a set as dates and takes the earliest, as date(tag("kind")) does.
	// The column then holds numbers instead of texts.
	Days bool
}

// readsSet reports whether the column is computed from a set of texts for each row, as opposed to a
// single text.
func (t TextKey) readsSet() bool { return t.Attribute == Topics }

// TextSource is an optional interface of a Source that caches columns of texts.
type TextSource interface {
	// TextColumn returns the texts of all rows of the block, or nil if they are not cached.
	TextColumn(key TextKey) *TextColumn
	// SpendTexts tells the source how many texts an instruction list has processed one by one, so
	// that the source can account for the work.
	SpendTexts(n int)
}

// TextColumn holds the texts or sets of a full block. It has an inverted index, so that a condition
// tests each distinct text only once. It is immutable.
type TextColumn struct {
	key TextKey
	// Exactly one of texts, sets and days holds the values of the rows, depending on the key. A
	// column of days has no index.
	texts []string
	sets  *Sets
	days  []float64

	// distinct holds the distinct texts in ascending order, and rows[i] marks the rows that have
	// distinct[i].
	distinct []string
	rows     []Bits
	// present marks the rows that have any text.
	present Bits
	// bytes is the result of Bytes.
	bytes int
}

// NewTextColumn reads a column from a full block.
func NewTextColumn(key TextKey, source interface {
	Texts(a Attribute, dst []string) []string
	Sets(kind string, dst *Sets) *Sets
}) *TextColumn {
	t := &TextColumn{key: key}
	switch {
	case key.Days:
		t.days = source.Sets(key.Kind, new(Sets)).earliestDays(make([]float64, BlockSize))
		t.bytes = int(unsafe.Sizeof(*t) + unsafe.Sizeof([BlockSize]float64{}))
		return t
	case !key.readsSet():
		t.texts = source.Texts(key.Attribute, make([]string, BlockSize))
	case key.First:
		t.texts = source.Sets(key.Kind, new(Sets)).firsts(make([]string, BlockSize))
	default:
		t.sets = source.Sets(key.Kind, new(Sets))
		if key.Lower {
			t.sets = t.sets.lower(new(Sets), BlockSize)
			for _, text := range t.sets.texts {
				t.bytes += len(text)
			}
		}
		t.bytes += int(unsafe.Sizeof(Sets{})) + stringBytes*cap(t.sets.texts)
	}
	if key.Lower {
		// This converts single texts. t.texts is nil for a column of sets, which was converted
		// above.
		for i, text := range t.texts {
			t.texts[i] = strings.ToLower(text)
			t.bytes += len(t.texts[i])
		}
	}
	t.buildIndex()
	return t
}

// TextColumn returns the values of an item of type Text or Set in a full block. Unlike the other
// results, it stays valid. It is the cached column of the source, if the item is nothing else.
func (r *Results) TextColumn(item int) *TextColumn {
	f, register := r.register(item)
	isText := r.machine.program.types[item] == Text
	for _, cached := range f.columns {
		switch {
		case cached == nil:
		case isText && cached.texts != nil && &cached.texts[0] == &f.texts[register][0],
			!isText && cached.sets == f.sets[register]:
			return cached
		}
	}
	t := new(TextColumn)
	if isText {
		t.texts = slices.Clone(r.Texts(item))
	} else {
		t.sets = new(*r.Sets(item))
		t.sets.texts = slices.Clone(t.sets.texts)
		t.bytes = int(unsafe.Sizeof(Sets{})) + stringBytes*cap(t.sets.texts)
	}
	t.buildIndex()
	for _, text := range t.distinct {
		// The text may have been computed, as by the function lower.
		t.bytes += len(text)
	}
	return t
}

// Texts returns the text of each row, in a column of single texts. The caller must not modify them.
func (t *TextColumn) Texts() []string { return t.texts }

// Sets returns the set of each row, in a column of sets. The caller must not modify them.
func (t *TextColumn) Sets() *Sets { return t.sets }

// In returns for each row whether it has any of some texts, as a SetFilter tests it.
func (t *TextColumn) In(texts []string) Truth {
	var rows Bits
	for _, text := range texts {
		rows = rows.Or(t.rowsOf(text))
	}
	return t.truth(rows)
}

// stringBytes is the size of a string header.
const stringBytes = int(unsafe.Sizeof(""))

// buildIndex builds the inverted index, and adds the memory of the column to t.bytes.
func (t *TextColumn) buildIndex() {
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
	t.distinct = slices.Sorted(maps.Keys(byText))
	t.rows = make([]Bits, len(byText))
	for i, text := range t.distinct {
		t.rows[i] = byText[text]
	}
	t.bytes += int(unsafe.Sizeof(*t)) + stringBytes*(len(t.texts)+cap(t.distinct)) + len(t.rows)*int(unsafe.Sizeof(Bits{}))
}

// Bytes returns the memory of the column, without the texts that it shares with the subjects.
func (t *TextColumn) Bytes() int { return t.bytes }

// rowsOf returns the rows that have the given text.
func (t *TextColumn) rowsOf(text string) Bits {
	if i, found := slices.BinarySearch(t.distinct, text); found {
		return t.rows[i]
	}
	return Bits{}
}

// matching returns the rows in which any text passes the test.
func (t *TextColumn) matching(test func(text string) bool) (rows Bits) {
	for i, text := range t.distinct {
		if test(text) {
			rows = rows.Or(t.rows[i])
		}
	}
	return rows
}

// truth returns a condition that is true in the given rows, false in all other rows that have a
// text, and otherwise unknown.
func (t *TextColumn) truth(rows Bits) Truth { return Truth{rows, without(t.present, rows)} }

// executeCached executes the textual instruction at a position of a list with the cached columns of
// a source. It records the resulting column in f.columns, for the instructions that read the
// result. It reports false if a column is not cached, and the caller must then execute the
// instruction row by row.
func (f *frame) executeCached(il *instructionList, position int, source TextSource) bool {
	in := &il.instructions[position]
	var key TextKey
	switch in.code {
	case codeText:
		key.Attribute = Attribute(in.operand)
		if key.Attribute.OfReport() {
			// Only the attributes of subjects are cached.
			return false
		}
	case codeSet:
		key = TextKey{Attribute: Topics, Kind: in.text}
	case codeLower, codeFirstText, codeDate:
		// A conversion of a cached column is another cached column, whose key includes the
		// conversion.
		input := f.columns[in.inputs[0]]
		if input == nil {
			return false
		}
		key = input.key
		key.Lower = in.code == codeLower
		key.Days = in.code == codeDate
		key.First = key.First || in.code == codeFirstText
	default:
		return f.testCached(il, in)
	}
	column := source.TextColumn(key)
	f.columns[position] = column
	if column == nil {
		return false
	}
	switch in.bank {
	case bankNumbers:
		f.numbers[in.dst] = column.days
		f.columns[position] = nil // Days have no index.
	case bankSets:
		f.sets[in.dst] = column.sets
	default:
		f.texts[in.dst] = column.texts
	}
	return true
}

// testCached is executeCached for a condition that compares a cached column with uniform texts,
// which are the same for all rows.
func (f *frame) testCached(il *instructionList, in *instruction) bool {
	// The variable other is the index of the argument that is not the column. The column must be
	// the first argument, except in an equality, which is symmetric.
	column, other := f.columns[in.inputs[0]], 1
	if column == nil && in.code == codeEqualText {
		column, other = f.columns[in.inputs[1]], 0
	}
	dst := &f.truths[in.dst]
	switch {
	case column == nil:
		return false
	case in.code == codeMissingText || in.code == codeMissingSet:
		*dst = Truth{True: without(FirstBits(BlockSize), column.present), False: column.present}
	case in.code == codeInList || in.code == codeInItems:
		// The list is not empty, because constant folding (fold.go) would then have decided the
		// condition.
		list := f.itemSets[in.itemSet]
		*dst = column.truth(f.rowsInList(column, list))
		// A list stores a missing item as "". As in SQL, a row that matches no other item is then
		// unknown instead of false.
		if hasMissingItem := list.has(""); hasMissingItem {
			dst.False = Bits{}
		}
	case !il.instructions[in.inputs[other]].uniform:
		return false
	case in.code == codeEqualText || in.code == codeHas:
		// Here and below, the uniform text is not missing, because folding would then have decided
		// the condition.
		*dst = column.truth(column.rowsOf(f.texts[in.args[other]][0]))
	default:
		y := f.texts[in.args[other]][0]
		*dst = column.truth(column.matching(func(x string) bool { return textsMatch(in.code, x, y) }))
		f.textsHandled += len(column.distinct)
	}
	return true
}

// rowsInList returns the rows that have any item of a list. It iterates over the distinct texts or
// over the items, whichever is cheaper.
func (f *frame) rowsInList(column *TextColumn, list *itemSet) (rows Bits) {
	// searchCost is the cost of one binary search, measured in hash lookups.
	const searchCost = 4
	if len(list.items)*searchCost > len(column.distinct) {
		f.textsHandled += len(column.distinct)
		return column.matching(list.has)
	}
	f.textsHandled += len(list.items) * searchCost
	for item := range list.items {
		rows = rows.Or(column.rowsOf(item))
	}
	return rows
}
