package httpcompat

import (
	"bytes"
	_ "embed"
)

// description describes legacyRoutes and processRoutes.
//
//go:embed openapi.json
var description []byte

// descriptionV2 describes apiRoutes.
//
//go:embed openapi-v2.json
var descriptionV2 []byte

// serveOpenAPI is GET /openapi.json.
func serveOpenAPI(*request) (response, error) { return response{text: description}, nil }

// serveOpenAPIV2 is GET /api/v2/openapi.json. The envelope has the outer braces.
func serveOpenAPIV2(*request) (response, error) {
	document := bytes.TrimSpace(descriptionV2)
	return response{text: document[1 : len(document)-1]}, nil
}
