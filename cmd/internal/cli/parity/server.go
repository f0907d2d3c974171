package parity

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Server is one of the two servers, or its gateway.
type Server struct {
	URL    *url.URL
	Client *http.Client
	Token  string // "" = none is sent

	prefix     string // precedes the path of each query
	kamaitachi bool   // a response has had a header of Kamaitachi
}

// Limits of one request.
const (
	requestTimeout   = time.Minute
	maxResponseBytes = 256 << 20
	rateLimitPause   = 100 * time.Millisecond
)

// String returns the address without its password.
func (s *Server) String() string { return s.URL.Redacted() }

// connect finds out whether the address is that of a gateway, which lists its nodes in /health.
// Clients of a gateway put /data before each path.
func (s *Server) connect(ctx context.Context) error {
	body, err := s.send(ctx, http.MethodGet, "/health", nil)
	if err != nil {
		return err
	}
	var health map[string]any
	if err := json.Unmarshal(body, &health); err != nil {
		return fmt.Errorf("%s/health is not the JSON of a server: %w", s, err)
	}
	if _, gateway := health["nodes"]; gateway {
		s.prefix = "/data"
	}
	return nil
}

// ask returns the canonical response to a request.
func (s *Server) ask(ctx context.Context, q *request) (canonical, message string, err error) {
	body, err := s.send(ctx, http.MethodPost, s.prefix+q.path(), q.body())
	if err != nil {
		return "", "", err
	}
	var r response
	if err := json.Unmarshal(body, &r); err != nil {
		return "", "", fmt.Errorf("%s: the response to %s is not in the legacy envelope: %w", s, q.path(), err)
	}
	return r.canonical(q.period), r.Message, nil
}

// send returns the body of a response with the HTTP status 200. It waits out a rate limit.
func (s *Server) send(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for {
		status, text, err := s.sendOnce(ctx, method, path, body)
		switch {
		case err != nil:
			return nil, err
		case status == http.StatusOK:
			return text, nil
		case status != http.StatusTooManyRequests || pause.For(ctx, rateLimitPause) != nil:
			return nil, fmt.Errorf("%s: %s %s has the HTTP status %d: %.200s", s, method, path, status, bytes.TrimSpace(text))
		}
	}
}

func (s *Server) sendOnce(ctx context.Context, method, path string, body []byte) (status int, text []byte, err error) {
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(s.URL.String(), "/")+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if s.Token != "" && s.URL.User == nil {
		r.Header.Set("Authorization", "Bearer "+s.Token)
	}
	res, err := s.Client.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer res.Body.Close()
	s.kamaitachi = s.kamaitachi || res.Header.Get("X-Kamaitachi-Applied") != ""
	text, err = io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	return res.StatusCode, text, err
}

// response is the envelope of both routes.
type response struct {
	Code    int      `json:"status_code"`
	Message string   `json:"status_msg,omitempty"`
	Data    []object `json:"data"`
}

// canonical returns a text that is equal for equal responses. It leaves out the message, and the
// orders that the legacy server does not define: those of the keys of an object, of the subjects of
// a period, and of a subject's rows with one end_date.
func (r response) canonical(period bool) string {
	r.Message = ""
	if period {
		for _, series := range r.Data {
			sortEqualDays(series["data"])
		}
		slices.SortFunc(r.Data, func(a, b object) int { return strings.Compare(keyOf(a), keyOf(b)) })
	}
	return jsonText(r)
}

func keyOf(series object) string {
	about, _ := series["subject"].(object)
	key, _ := about["subject"].(string)
	return key
}

// sortEqualDays sorts each run of reports with one end_date, and leaves the runs in their order.
func sortEqualDays(data any) {
	reports, _ := data.([]any)
	dayOf := func(report any) string {
		fields, _ := report.(object)
		day, _ := fields["end_date"].(string)
		return day
	}
	for len(reports) > 0 {
		n := 1
		for n < len(reports) && dayOf(reports[n]) == dayOf(reports[0]) {
			n++
		}
		slices.SortFunc(reports[:n], func(a, b any) int { return strings.Compare(jsonText(a), jsonText(b)) })
		reports = reports[n:]
	}
}

// jsonText returns a value as JSON, or the error of a value that JSON cannot have, such as
// infinity.
func jsonText(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
