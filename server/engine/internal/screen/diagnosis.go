package screen

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// diagnoser finds out why one clause of a screen is missing for some subjects, and caches that.
type diagnoser struct {
	screen   *universe // still at the screen's point in time
	clause   *expressions
	request  *protocol.Screen // from which clause was scanned
	program  *screenProgram
	item     int
	prepared bool
	suspects *expr.Suspects
}

func (s *Session) diagnoser(q *protocol.Screen, program *screenProgram, clause notices.Clause) *diagnoser {
	d := &diagnoser{screen: &s.universe, clause: &s.compiler.expressions, request: q, program: program, prepared: s.compiler.executed.Prepared != nil}
	switch among := &s.compiler.narrowing.among; clause {
	case notices.Among:
		d.clause = &among.expressions
		d.request = &among.request
		d.program = among.program
	case notices.SortKey:
		d.item = s.compiler.firstKey()
	}
	return d
}

func (d *diagnoser) names() screenCatalog { return screenCatalog{d.screen.Root, d.screen.reader.Own} }

// errNoSuspect ends a diagnosis before it takes a worker or a place in the cache.
var errNoSuspect = errors.New("the subject lacks no value that it has had")

// examples diagnoses those subjects that this node owns, and leaves the others empty. A lack of
// memory also leaves an example empty: it must not fail a screen that has finished.
func (d *diagnoser) examples(keys []string) ([]notices.Example, error) {
	u := d.screen
	examples := make([]notices.Example, len(keys))
	query, err := d.queryKey()
	for i := 0; err == nil && i < len(keys); i++ {
		if number, ok := u.Root.Find(keys[i]); ok && (u.Share == nil || u.Root.Owns(number)) {
			examples[i], err = u.service.diagnoses.get(d.appendSubject(query, number), func() (notices.Example, error) { return d.run(number) })
		}
		if errors.Is(err, errNoSuspect) || errors.Is(err, protocol.ErrTooLarge) || errors.Is(err, protocol.ErrOverloaded) {
			examples[i], err = notices.Example{}, nil
		}
	}
	return examples, err
}

func (d *diagnoser) run(number uint32) (notices.Example, error) {
	screen := d.screen
	q := d.screen.request
	key := d.screen.Root.Key(number)
	u := screen.service.idleUniverse()
	u.start(screen.ctx, screen.View)
	defer screen.service.release(u)
	if _, err := u.open(&protocol.Screen{Table: q.Table, Subjects: []string{key}, At: q.At, KnownAt: q.KnownAt, Today: q.Today, ReportTypes: q.ReportTypes}); err != nil {
		return notices.Example{}, err
	}
	u.members.partitionList(u.members.numbers())
	if !d.suspects.OverTime && !u.lacksAny(d.suspects.Indicators, number) {
		return notices.Example{}, cmp.Or(u.reader.Failure(), errNoSuspect)
	}
	if screen.Quick {
		return notices.Example{}, ErrExpensive
	}
	diagnosis, err := d.diagnosis()
	if err != nil {
		return notices.Example{}, err
	}
	diagnosis.Outside = u.formulasWithout(number, d.program.reads())
	cause, err := diagnosis.Run(u)
	err = cmp.Or(u.reader.Failure(), err)
	if errors.Is(err, protocol.ErrBadRequest) {
		return notices.Example{}, nil // a remedy has exceeded a limit on steps, but the screen has not
	}
	return notices.ExampleOf(key, &cause), err
}

func (d *diagnoser) diagnosis() (*expr.Diagnosis, error) {
	if err := d.clause.parse(d.request, d.names()); err != nil {
		return nil, err
	}
	diagnosis := &expr.Diagnosis{Catalog: d.names(), Items: d.clause.picks, Item: d.item, Constants: d.clause.pickConstants()}
	for slot := range d.screen.Root.Slots() {
		if table, column, ok := d.screen.Root.Catalog().Splits(slot); ok {
			diagnosis.Events = append(diagnosis.Events, expr.Column{Table: table, Column: column})
		}
	}
	return diagnosis, nil
}

// findSuspects sets d.suspects, which the program keeps.
func (d *diagnoser) findSuspects() error {
	kept := &d.program.suspects[d.item]
	d.suspects = kept.Load()
	if d.suspects != nil {
		return nil
	}
	diagnosis, err := d.diagnosis()
	if err != nil {
		return err
	}
	suspects, err := diagnosis.Suspects()
	d.suspects = &suspects
	if err == nil {
		kept.Store(d.suspects)
	}
	return err
}

// lacksAny reports whether the only subject of a universe currently lacks an indicator that it may
// have had. Errors stay in the reader.
func (u *universe) lacksAny(indicators []expr.Column, number uint32) bool {
	block, err := u.Block(0)
	value := make([]float64, 1)
	return err == nil && slices.ContainsFunc(indicators, func(in expr.Column) bool {
		if s, exists := u.Root.Table(in.Table).Resident(number); !exists || s != nil && !s.HasColumn(in.Column) {
			return false
		}
		return math.IsNaN(block.Numbers(expr.Place{Table: in.Table, Other: in.Table != u.reader.Own}, in.Column, value)[0])
	})
}

// formulasWithout returns the formulas that are read, directly or not, and whose topic or fresh
// leaves a subject out. Errors stay in the reader.
func (u *universe) formulasWithout(number uint32, reads *model.Reads) (without []expr.Column) {
	all := model.Reads{Formulas: slices.Clone(reads.Formulas)}
	for i := 0; i < len(all.Formulas); i++ {
		f := all.Formulas[i]
		all.Add(u.Root.Catalog().ReadsOf(f))
		if f.Topic == "" && f.Fresh == (expr.Span{}) {
			continue
		}
		own := u.formulaUniverse(f, u.Share)
		if !slices.Contains(own.members.numbers(), number) {
			without = append(without, expr.Column{Table: f.Slot, Column: f.Column})
		}
		u.reader.Fail(own.reader.Failure())
		u.service.release(own)
	}
	return without
}

// queryKey identifies all that a diagnosis depends on, except its subject.
func (d *diagnoser) queryKey() ([]byte, error) {
	thresholds, err := d.thresholds()
	if err != nil {
		return nil, err
	}
	u := d.screen
	q := d.screen.request
	reads := d.program.reads()
	point := protocol.Screen{Table: q.Table, At: q.At, KnownAt: q.KnownAt, Today: q.Today, ReportTypes: q.ReportTypes}
	if d.prepared || d.request.Params != "" { // the shape and the constants do not give the text that is quoted
		point.Where = d.request.Where
		point.Sort = d.request.Sort
		point.Columns = d.request.Columns
	}
	key := appendSized(point.AppendTo(make([]byte, 0, 1024)), d.clause.shape.Key)
	for i, c := range d.clause.pickConstants() {
		if slices.Contains(thresholds, i) {
			c = expr.Constant{Number: float64(min(len(c.Text), 1))} // an empty text is missing
		}
		key = appendSized(binary.AppendUvarint(key, math.Float64bits(c.Number)), c.Text)
	}
	for _, other := range reads.Subjects {
		if number, ok := u.Root.Find(other); ok {
			key = d.appendSubject(key, number)
		}
	}
	var others uint64
	key, few := appendKeyed(key, u.Root, reads.Keys, reads.Tables)
	if !few {
		others = universeVersion(&u.reader, reads.Tables, reads.Later)
	}
	for _, n := range [...]uint64{uint64(d.item), uint64(u.reader.Day), uint64(u.Host.Today(u.reader.Own)), u.Root.Epoch(),
		u.Root.Catalog().Version(), u.Root.SubjectsVersion(), others} {
		key = binary.AppendUvarint(key, n)
	}
	return key, nil
}

// appendSubject appends what identifies a subject and the series that the clause reads.
func (d *diagnoser) appendSubject(key []byte, number uint32) []byte {
	rt := d.screen.Root
	key = binary.AppendUvarint(appendSized(key, rt.Key(number)), seriesVersion(rt, d.screen.reader.Own, number))
	for _, slot := range d.program.reads().Tables {
		key = binary.AppendUvarint(key, seriesVersion(rt, slot, number))
	}
	return key
}

// thresholds returns expr.Tree.Thresholds of the program's condition.
func (d *diagnoser) thresholds() ([]int, error) {
	if !d.clause.where {
		return nil, nil
	}
	if d.program.thresholds.Load() == nil {
		if err := d.clause.parse(d.request, d.names()); err != nil {
			return nil, err
		}
		d.program.thresholds.Store(new(d.clause.picks[0].Tree.Thresholds()))
	}
	return *d.program.thresholds.Load(), nil
}

func appendSized[T string | []byte](dst []byte, text T) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}
