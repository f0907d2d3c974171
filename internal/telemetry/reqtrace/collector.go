package reqtrace

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	service "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

const (
	sendWait      = 10 * time.Second // bounds one request to the collector
	maxResponse   = 1 << 20          // bytes of a response that are read
	maxMessage    = 500              // bytes of the collector's message that are logged
	maxRedirects  = 10
	maxRetryAfter = 10 * time.Minute // so that one wrong header does not stop tracing for good
	minSecret     = 4                // shorter values would mask ordinary text
	protobufType  = "application/x-protobuf"
)

// collectorClient is the transport under OpenTelemetry's exporter, which encodes, sends and
// retries. It adds what that lacks: credentials in the URL, headers that no redirect takes to
// another server, retries after any connection error, Retry-After between batches, and errors
// without secrets. It serves one request at a time.
type collectorClient struct {
	ctx      context.Context // of requests; that of an upload only ends its backoff
	url      *url.URL
	headers  http.Header
	secrets  *strings.Replacer // masks credentials that the collector quotes
	http     http.Client
	retrying func(cause error)

	last      *result   // of the current upload; nil = it has made no request
	notBefore time.Time // of the next request
}

// result is the outcome of one request.
type result struct {
	err      error  // the collector did not accept the request
	rejected uint64 // spans rejected in a partial success
	message  string // why they were rejected, or a warning
}

func newCollectorClient(ctx context.Context, u *url.URL, headers http.Header) *collectorClient {
	c := &collectorClient{ctx: ctx, url: u, headers: headers, secrets: maskSecrets(u, headers)}
	c.http = http.Client{
		Timeout: sendWait, CheckRedirect: c.redirect,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute},
	}
	return c
}

// maskSecrets returns a replacer for the credentials in a URL and in headers.
func maskSecrets(u *url.URL, headers http.Header) *strings.Replacer {
	var secrets, pairs []string
	if u.User != nil {
		password, _ := u.User.Password()
		secrets = append(secrets, base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password)), password, u.User.Username())
	}
	for _, group := range []map[string][]string{headers, u.Query()} {
		for _, values := range group {
			secrets = append(secrets, strings.Fields(strings.Join(values, " "))...)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may begin with another
	for _, secret := range secrets {
		if len(secret) >= minSecret {
			pairs = append(pairs, secret, credentials.Mask)
		}
	}
	return strings.NewReplacer(pairs...)
}

// redirect follows only redirects that keep the body, and sends the configured headers to no other
// server. net/http withholds only the standard headers with credentials.
func (c *collectorClient) redirect(r *http.Request, via []*http.Request) error {
	if r.Method != http.MethodPost || len(via) >= maxRedirects {
		return http.ErrUseLastResponse
	}
	r.Header.Del("Referer") // it has the query
	if first := via[0].URL; r.URL.Host != first.Host || r.URL.Scheme != first.Scheme {
		for name := range c.headers {
			r.Header.Del(name)
		}
		r.Header.Set("Content-Type", protobufType)
	}
	return nil
}

// exporter returns OpenTelemetry's client over c. Its Start and Stop would only serve features that
// are not in use.
func (c *collectorClient) exporter(retry otlptracehttp.RetryConfig) otlptrace.Client {
	defer hideInvalidHeaders()()
	return otlptracehttp.NewClient(otlptracehttp.WithEndpoint(c.url.Host), otlptracehttp.WithHTTPClient(&http.Client{Transport: c}),
		otlptracehttp.WithHeaders(nil), otlptracehttp.WithCompression(otlptracehttp.NoCompression), otlptracehttp.WithRetry(retry))
}

// temporaryError is one after which the exporter retries.
type temporaryError struct{ error }

func (temporaryError) Temporary() bool { return true }

// RoundTrip implements http.RoundTripper.
func (c *collectorClient) RoundTrip(r *http.Request) (*http.Response, error) {
	if c.last != nil {
		c.retrying(c.last.err)
	}
	if c.last = (&result{err: pause.For(c.ctx, time.Until(c.notBefore))}); c.last.err != nil {
		return nil, c.last.err
	}
	r = r.Clone(c.ctx)
	maps.Copy(r.Header, c.headers)
	r.Header.Set("Content-Type", protobufType)
	r.URL = c.url
	response, err := c.http.Do(r)
	if err != nil {
		c.last.err = withoutURL(err)
		return nil, temporaryError{c.last.err}
	}
	defer response.Body.Close()
	after := response.Header.Get("Retry-After")
	*c.last = c.read(response)
	switch response.StatusCode { // those that OTLP retries
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		c.notBefore = time.Now().Add(retryAfter(after, time.Now()))
	}
	return &http.Response{StatusCode: response.StatusCode, Header: http.Header{"Retry-After": {after}}, Body: http.NoBody}, nil
}

// read returns what a response says. If its body is malformed, the status code alone decides.
func (c *collectorClient) read(response *http.Response) (r result) {
	payload, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	decodes := func(m proto.Message) bool {
		return err == nil && strings.HasPrefix(response.Header.Get("Content-Type"), protobufType) && proto.Unmarshal(payload, m) == nil
	}
	if response.StatusCode/100 != 2 {
		r.err = fmt.Errorf("HTTP %d %s", response.StatusCode, http.StatusText(response.StatusCode))
		if s := new(status.Status); decodes(s) && s.Message != "" {
			r.err = fmt.Errorf("%w: %s", r.err, c.text(s.Message))
		}
	} else if m := new(service.ExportTraceServiceResponse); decodes(m) {
		r.rejected, r.message = uint64(m.PartialSuccess.GetRejectedSpans()), c.text(m.PartialSuccess.GetErrorMessage())
	}
	return r
}

// text returns a message of the collector as it may be logged.
func (c *collectorClient) text(message string) string {
	text := c.secrets.Replace(message)
	return strings.ToValidUTF8(text[:min(len(text), maxMessage)], "")
}

// withoutURL removes the URL from an error of net/http, which masks its password but not its user
// or query.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// retryAfter parses a Retry-After header, which has seconds or a date. An invalid one gives 0.
func retryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if date, err := http.ParseTime(value); err == nil {
		return min(max(date.Sub(now), 0), maxRetryAfter)
	}
	return 0
}
