// Package httpfields has the test that writes docs/reference/http-fields.md from the OpenAPI
// description of /api/v2. It imports nothing of the server, so that it compiles quickly.
package httpfields
