package notices

import (
	"cmp"
	"slices"
	"unique"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// The requests for one saved screen differ in their scopes, but a subject has the same properties
// in all of them. A rule therefore sorts all subjects into classes once, and each request counts
// the members of these classes within its own scope.

// Sheet stores what the rules have found for all requests of one saved screen, on one root.
type Sheet interface {
	// Classes returns stored classes, or calls find with all subjects that a scope can have. If
	// that is too much work for the query, it records an error in the reader, and returns nil.
	Classes(id ClassesID, find func(subjects []ChunkRows) []Class) []Class
	// MayRead reports whether the query may read the reports of so many subjects. If not, it
	// records an error in the reader.
	MayRead(subjects int) bool
}

// ClassesID identifies the property by which subjects are classified. That is either a fact of a
// table, or the fault in the key of a call to of().
type ClassesID struct {
	fact *Fact
	slot int
	// call is expr.KeyUsage.ID, and use takes its place for a call without an ID.
	call unique.Handle[string]
	use  *expr.KeyUsage
}

// Classes is the classification of a sheet's subjects by one property.
type Classes struct {
	ID   ClassesID
	List []Class
}

// Class is the subjects that have the same value of a fact, or the same fault.
type Class struct {
	value float64
	fault string
	// rows ascends by chunk, and has no empty entries.
	rows []ChunkRows
}

// Bytes returns the memory of the classes.
func (c *Classes) Bytes() int {
	total := int(unsafe.Sizeof(*c))
	for i := range c.List {
		class := &c.List[i]
		total += int(unsafe.Sizeof(*class)) + len(class.fault) + cap(class.rows)*int(unsafe.Sizeof(ChunkRows{}))
	}
	return total
}

// add adds rows of a chunk, which must not precede the chunks that the class has.
func (c *Class) add(rows ChunkRows) {
	if last := len(c.rows) - 1; last >= 0 && c.rows[last].Chunk == rows.Chunk {
		c.rows[last].Rows = c.rows[last].Rows.Or(rows.Rows)
	} else {
		c.rows = append(c.rows, rows)
	}
}

// rowsIn returns the members of the class in a chunk.
func (c *Class) rowsIn(chunk int) expr.Bits {
	// Most classes have members in every chunk.
	if chunk < len(c.rows) && c.rows[chunk].Chunk == chunk {
		return c.rows[chunk].Rows
	}
	i, found := slices.BinarySearchFunc(c.rows, chunk, func(r ChunkRows, chunk int) int { return cmp.Compare(r.Chunk, chunk) })
	if !found {
		return expr.Bits{}
	}
	return c.rows[i].Rows
}

// count returns the number of subjects in the class.
func (c Class) count() (n int) {
	for _, rows := range c.rows {
		n += rows.count()
	}
	return n
}

// numbers lists the subjects of the class.
func (c Class) numbers() (numbers []uint32) {
	for _, rows := range c.rows {
		numbers = pit.AppendRows(numbers, rows.Chunk, rows.Rows)
	}
	return numbers
}

// first returns the subject with the smallest key in a class that is not empty.
func (c Class) first(rt *model.Root) uint32 {
	// All subjects are listed in the order of their keys, and that list soon meets a large class.
	if all, count := rt.AllSubjects(), c.count(); count*count > len(all) {
		for _, number := range all {
			if rows := c.rowsIn(int(number >> model.ChunkBits)); rows.Has(int(number & model.ChunkMask)) {
				return number
			}
		}
	}
	return slices.MinFunc(c.numbers(), func(a, b uint32) int { return cmp.Compare(rt.Key(a), rt.Key(b)) })
}

// eachOf calls visit with the members of a class in a scope, a few at a time.
func (a *Audit) eachOf(c *Class, scope expr.Scope, visit func(ChunkRows)) {
	visitAny := func(rows ChunkRows) {
		if rows = rows.and(c.rowsIn(rows.Chunk)); rows.Rows != (expr.Bits{}) {
			visit(rows)
		}
	}
	if scope != expr.Returned {
		for _, rows := range a.Rows[scope] {
			visitAny(rows)
		}
		return
	}
	for _, number := range a.Subjects[scope] {
		visitAny(rowOf(number))
	}
}

func rowOf(number uint32) ChunkRows {
	rows := ChunkRows{Chunk: int(number >> model.ChunkBits)}
	rows.Rows.Set(int(number & model.ChunkMask))
	return rows
}

// factClasses returns the classes of a fact in the audit's sheet.
func (a *Audit) factClasses(t *pit.Table, f *Fact) []Class {
	return a.Sheet.Classes(ClassesID{fact: f, slot: t.Slot}, func(subjects []ChunkRows) (classes []Class) {
		for _, rows := range subjects {
			eachValue(rows, a.factValues(t, f, rows), func(value float64, equal ChunkRows) {
				i := slices.IndexFunc(classes, func(c Class) bool { return c.value == value })
				if i < 0 {
					i, classes = len(classes), append(classes, Class{value: value})
				}
				classes[i].add(equal)
			})
		}
		return classes
	})
}

// factValues returns a fact of some rows, from its cached column if there is one.
func (a *Audit) factValues(t *pit.Table, f *Fact, rows ChunkRows) []float64 {
	if a.Chunks != nil && a.Chunks.HasFact(t, f) {
		return a.Chunks.Fact(t, f, rows)
	}
	values := slices.Repeat([]float64{protocol.Missing}, model.ChunkRows)
	for _, c := range t.AppendCurrent(nil, pit.AppendRows(nil, rows.Chunk, rows.Rows)) {
		values[c.Number&model.ChunkMask] = f.Of(t, c)
	}
	return values
}

// faultClasses returns the subjects of the audit's sheet for which a call to of() reads nothing.
func (a *Audit) faultClasses(use *expr.KeyUsage) []Class {
	id := ClassesID{call: use.ID}
	if use.ID == (unique.Handle[string]{}) {
		// Each form of request has its own usages, so avoid storing a finding for each.
		if allKeysHaveReports(a, use) {
			return nil
		}
		id.use = use
	}
	return a.Sheet.Classes(id, func(subjects []ChunkRows) (classes []Class) {
		if len(subjects) == 0 || allKeysHaveReports(a, use) {
			return nil
		}
		rows := &keyRows{reader: a.reader, chunks: subjects, source: ungrouped{cache: a.Chunks}}
		byFault := map[string]int{}
		eachFault(a, use, rows, func(fault string, readers expr.Bits) {
			i, ok := byFault[fault]
			if !ok {
				i, classes = len(classes), append(classes, Class{fault: fault})
				byFault[fault] = i
			}
			classes[i].add(ChunkRows{rows.source.Chunk, readers})
		})
		return classes
	})
}
