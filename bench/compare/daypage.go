package compare

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
)

// livePage is the browser of a customer who watches one screen.
type livePage struct {
	request, token string
	decoded        bool // otherwise its events are only counted

	mu      sync.Mutex
	columns []string
	shown   shownPage
}

// shownPage is what a response or a stream says about a screen.
type shownPage struct {
	Total int
	Data  []shownRow
}

type shownRow struct {
	Subject struct{ Subject string }
	Data    map[string]any
}

// rowChange is an item of an event. A row without From has entered, and a row without To has left.
type rowChange struct {
	From, To *int
	Row      *shownRow
	Columns  []int
	Values   []any
}

func requestPage(ctx context.Context, web webClient, request string) (page shownPage, err error) {
	var body bytes.Buffer
	if err := web.copy(ctx, &body, screenRoute, request); err != nil {
		return page, err
	}
	return page, json.Unmarshal(body.Bytes(), &page)
}

// read receives Server-Sent Events until that fails, and counts the changes.
func (l *livePage) read(body io.ReadCloser, changes *atomic.Int64) error {
	defer body.Close()
	lines := bufio.NewScanner(body)
	var kind string
	for lines.Scan() {
		field, value, _ := bytes.Cut(lines.Bytes(), []byte(": "))
		if string(field) == "event" {
			kind = string(value)
		}
		if string(field) != "data" || kind == "heartbeat" {
			continue
		}
		if kind == "change" {
			changes.Add(1)
		} else if kind != "page" {
			return fmt.Errorf("%w %s: %.300s", errEvent, kind, value)
		}
		if l.decoded {
			if err := l.apply(kind, value); err != nil {
				return err
			}
		}
	}
	return cmp.Or(lines.Err(), io.EOF)
}

// apply follows docs/reference/http-api.md#watches.
func (l *livePage) apply(kind string, data []byte) error {
	var event struct {
		shownPage
		Columns []string
		Changes []rowChange
	}
	if err := json.Unmarshal(data, &event); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if kind == "page" {
		l.columns, l.shown = event.Columns, event.shownPage
		return nil
	}
	var rows []shownRow
	for i, row := range l.shown.Data {
		if !slices.ContainsFunc(event.Changes, func(c rowChange) bool { return c.From != nil && *c.From == i }) {
			rows = append(rows, row)
		}
	}
	for _, c := range event.Changes {
		if c.To == nil {
			continue
		}
		row, ok := l.changedRow(c)
		if !ok || *c.To < 0 || *c.To > len(rows) {
			return fmt.Errorf("%w: a change does not fit the page: %.300s", errEvent, data)
		}
		rows = slices.Insert(rows, *c.To, row)
	}
	l.shown = shownPage{event.Total, rows}
	return nil
}

// changedRow returns the row of a change, and reports whether the change is valid; l.mu is held.
func (l *livePage) changedRow(c rowChange) (row shownRow, ok bool) {
	if c.Row != nil {
		return *c.Row, true
	}
	if c.From == nil || *c.From < 0 || *c.From >= len(l.shown.Data) {
		return row, false
	}
	row = l.shown.Data[*c.From]
	for i, value := range c.Values {
		column := i
		if i < len(c.Columns) {
			column = c.Columns[i]
		}
		if column < 0 || column >= len(l.columns) {
			return row, false
		}
		row.Data[l.columns[column]] = value
	}
	return row, true
}

func (l *livePage) equals(want shownPage) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	sameRow := func(a, b shownRow) bool { return reflect.DeepEqual(a, b) }
	return l.shown.Total == want.Total && slices.EqualFunc(l.shown.Data, want.Data, sameRow)
}
