package series

import (
	"errors"
	"fmt"
	"reflect"
)

// Validate returns an error if a series violates the invariants of this package. It loads no
// evicted block.
func (e Editor) Validate(c Cursor) error {
	s, l := c.s, e.Shapes.layout()
	head := s.head()
	if head.count < 1 || len(s.words) != int(head.count)*int(s.stride) || int(s.stride) != headWords+s.shape.Width() {
		return fmt.Errorf("the head has %d words for %d reports of %d", len(s.words), head.count, s.stride)
	}
	if (s.sealed != nil) != (int(s.count) > int(l)) || s.sealed != nil && int(head.count) > l.maxHead() {
		return fmt.Errorf("%d of %d reports are in the head, with blocks of %d", head.count, s.count, l)
	}
	if err := e.validateOrder(&head); err != nil || s.sealed == nil {
		return err
	}
	if !reflect.DeepEqual(s.sealed, newDirectory(s.sealed.blocks, s.sealed.home)) {
		return errors.New("the positions or totals of the directory do not match its blocks")
	}
	previous := head.report(int(head.count) - 1)
	for k := range s.sealed.blocks {
		b := &s.sealed.blocks[k]
		inner := k > 0 && k < len(s.sealed.blocks)-1
		if b.count < 1 || int(b.count) > int(l) || inner && int(b.count) < l.minBlock() || !s.shape.Covers(b.shape) {
			return fmt.Errorf("block %d has %d reports with the columns %v", k, b.count, b.shape.columns)
		}
		if e.Compare(previous, b.first) >= 0 || k > 0 && b.first.Date > s.sealed.blocks[k-1].oldest || b.oldest > b.first.Date {
			return fmt.Errorf("block %d is out of order", k)
		}
		previous = b.first
		if b.data == nil {
			continue
		}
		rows, start := newSeries(b.shape, int(b.count), s.stamp), int(head.count+b.start)
		c.appendTo(rows, start, start+int(b.count))
		if err := e.validateBlock(b, rows); err != nil {
			return fmt.Errorf("block %d: %w", k, err)
		}
		previous = rows.report(int(b.count) - 1)
	}
	return nil
}

// validateBlock compares the directory entry of a block with its decoded reports.
func (e Editor) validateBlock(b *block, rows *Series) error {
	n := int(rows.count)
	if b.first != rows.report(0) || b.oldest != rows.date(n-1) || int(b.values) != rows.present(0, n) || int(b.size) != len(b.data) ||
		b.regular != new(regularRun).addAll(rows, 0, n) || b.intraday != rows.intraday(0, n) || b.types != rows.types(0, n) {
		return errors.New("the directory entry does not match the data")
	}
	return e.validateOrder(rows)
}

func (e Editor) validateOrder(rows *Series) error {
	for i := 1; i < int(rows.count); i++ {
		if e.Compare(rows.report(i-1), rows.report(i)) >= 0 {
			return fmt.Errorf("report %d is out of order", i)
		}
	}
	return nil
}
