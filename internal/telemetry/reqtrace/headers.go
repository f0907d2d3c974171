package reqtrace

import (
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"unicode"
)

// OpenTelemetry's environment variables for request headers. The first replaces the second.
const (
	tracesHeadersVariable = "OTEL_EXPORTER_OTLP_TRACES_HEADERS"
	headersVariable       = "OTEL_EXPORTER_OTLP_HEADERS"
)

// headerName matches a token of RFC 9110.
var headerName = regexp.MustCompile("^[A-Za-z0-9!#$%&'*+.^_`|~-]+$")

// headersFromEnvironment parses "name=value,name=value", where values are percent-encoded. An
// invalid entry is skipped, and logged by its position only, since it may hold a secret.
func headersFromEnvironment(log *slog.Logger) http.Header {
	variable := tracesHeadersVariable
	if strings.TrimSpace(os.Getenv(variable)) == "" {
		variable = headersVariable
	}
	headers, invalid := parseHeaders(os.Getenv(variable))
	for _, entry := range invalid {
		log.Warn("skipping an invalid trace header; expected name=value with a percent-encoded value", "variable", variable, "entry", entry)
	}
	return headers
}

// hideInvalidHeaders removes a variable with an invalid entry until restore is called, because
// OpenTelemetry's exporter would print that entry.
func hideInvalidHeaders() (restore func()) {
	hidden := map[string]string{}
	for _, variable := range []string{tracesHeadersVariable, headersVariable} {
		text := os.Getenv(variable)
		if _, invalid := parseHeaders(text); invalid != nil && os.Unsetenv(variable) == nil {
			hidden[variable] = text
		}
	}
	return func() {
		for variable, text := range hidden {
			_ = os.Setenv(variable, text) // it has had this value
		}
	}
}

// parseHeaders also returns the positions of invalid entries, from 1.
func parseHeaders(text string) (headers http.Header, invalid []int) {
	headers = http.Header{}
	for i, entry := range strings.Split(text, ",") {
		if strings.TrimSpace(entry) == "" {
			continue
		}
		name, encoded, found := strings.Cut(entry, "=")
		name = strings.TrimSpace(name)
		value, err := url.PathUnescape(strings.TrimSpace(encoded))
		if !found || err != nil || !headerName.MatchString(name) || strings.ContainsFunc(value, unicode.IsControl) {
			invalid = append(invalid, i+1)
			continue
		}
		headers.Set(name, value)
	}
	return headers, invalid
}
