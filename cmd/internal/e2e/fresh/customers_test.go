//go:build linux

package fresh_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

const disconnected = "disconnected"

// customer is a browser. It has only an end user's token.
type customer struct {
	name, token string
	layout      *layout
	audit       *audit
}

// newCustomer signs a token as the example's service does.
func newCustomer(l *layout, a *audit, name string) *customer {
	secret, _, _ := strings.Cut(readFile(l.t, l.dir+"/cluster/jwt.secret"), "\n")
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"sub": name, "aud": "kamaitachi", "exp": time.Now().Add(time.Hour).Unix(),
		"screens": []string{"movers", "screener", "stock"}, "history": []string{"chart", "statements"}}).SignedString([]byte(secret))
	must(l.t, err)
	return &customer{name: name, token: token, layout: l, audit: a}
}

// jsonRow is a row of a screen or of a history.
type jsonRow struct {
	Subject      struct{ Subject, Name, Status string }
	ReportDate   string `json:"report_date"`
	Data, Values map[string]any
}

func (j *jsonRow) cells() map[string]any {
	cells := map[string]any{"report_date": j.ReportDate}
	if j.ReportDate == "" {
		cells = map[string]any{"subject": j.Subject.Subject, "name": j.Subject.Name, "status": j.Subject.Status}
	}
	for name, value := range j.Data {
		cells[name] = cell(value)
	}
	maps.Copy(cells, j.Values)
	return cells
}

// cell returns a value as SQL has it. A tag is a list, which has one text in the example.
func cell(value any) any {
	if tags, ok := value.([]any); ok && len(tags) == 1 {
		return tags[0]
	}
	return value
}

// message is a response, or an event of a watch.
type message struct {
	Watch   string
	Total   int
	Columns []string
	Data    []jsonRow
	Stale   struct{ Code string }
	Changes []struct {
		From, To *int
		Row      *jsonRow
		Columns  []int
		Values   []any
	}
}

func (m *message) content() content {
	c := content{Total: m.Total}
	for _, row := range m.Data {
		c.Rows = append(c.Rows, row.cells())
	}
	return c
}

// applyTo returns a page after the changes, by the rules of docs/reference/http-api.md#watches.
func (m *message) applyTo(old content, columns []string) content {
	rows, placed := slices.Clone(old.Rows), map[int]map[string]any{}
	for _, c := range m.Changes {
		var row map[string]any
		if c.From != nil {
			row, rows[*c.From] = maps.Clone(rows[*c.From]), nil
		}
		if c.Row != nil {
			row = c.Row.cells()
		}
		for i, value := range c.Values {
			if c.Columns != nil {
				i = c.Columns[i]
			}
			row[columns[i]] = cell(value)
		}
		if c.To != nil {
			placed[*c.To] = row
		}
	}
	rows = slices.DeleteFunc(rows, func(row map[string]any) bool { return row == nil })
	for _, to := range slices.Sorted(maps.Keys(placed)) {
		rows = slices.Insert(rows, to, placed[to])
	}
	return content{Total: m.Total, Rows: rows}
}

// reload requests a page each second until the context ends. No request may fail, since nginx
// always has a working node.
func (c *customer) reload(ctx context.Context, p page) {
	for pause.For(ctx, time.Second) == nil {
		c.visit(ctx, nginx, p)
	}
}

func (c *customer) visit(ctx context.Context, server string, p page) {
	if s, err := c.load(ctx, server, p); err == nil {
		c.audit.show(tab{c.name, p.name}, s)
	} else if ctx.Err() == nil {
		c.audit.fail(tab{c.name, p.name}, err)
	}
}

func (c *customer) load(ctx context.Context, server string, p page) (sight, error) {
	ctx, cancel := context.WithTimeout(ctx, promise)
	defer cancel()
	s := sight{requested: time.Now()}
	response, err := c.layout.send(ctx, c.token, http.MethodPost, c.layout.processes[server].url+"/api/v2/"+p.route, p.body)
	if err != nil {
		return s, err
	}
	defer response.Body.Close()
	s.told, _, _ = strings.Cut(response.Header.Get("Kamaitachi-Delayed"), ";")
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusNotFound && p.route == "history" {
		return s, err
	} else if response.StatusCode != http.StatusOK {
		return s, fmt.Errorf("%s: %s", response.Status, body)
	}
	var m message
	err = json.Unmarshal(body, &m)
	s.content = m.content()
	return s, err
}

// watch follows pages on one stream until the context ends, and reconnects as a browser does.
func (c *customer) watch(ctx context.Context, watched []page) {
	var watches []string
	for _, p := range watched {
		watches = append(watches, fmt.Sprintf(`{"id":%q,"screen":%s}`, p.name, p.body))
	}
	shown, columns := map[string]content{}, map[string][]string{}
	for pause.For(ctx, 200*time.Millisecond) == nil {
		err := c.layout.stream(ctx, c.token, nginx, `{"watches":[`+strings.Join(watches, ",")+`]}`, func(data string) error {
			var m message
			if err := json.Unmarshal([]byte(data), &m); err != nil {
				return err
			}
			if m.Columns != nil {
				shown[m.Watch], columns[m.Watch] = m.content(), m.Columns
			} else {
				shown[m.Watch] = m.applyTo(shown[m.Watch], columns[m.Watch])
			}
			c.audit.show(tab{c.name, m.Watch}, sight{content: shown[m.Watch], told: m.Stale.Code})
			return nil
		})
		if ctx.Err() != nil {
			return
		}
		c.layout.t.Logf("%s: %s reconnects: %v", time.Now().Format(time.TimeOnly), c.name, err)
		if errors.Is(err, errWatchEnded) || len(shown) == 0 {
			c.audit.fail(tab{c.name, "stream"}, err)
		}
		for name, last := range shown {
			c.audit.show(tab{c.name, name}, sight{content: last, told: disconnected})
		}
	}
}
