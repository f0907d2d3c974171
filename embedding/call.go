package embedding

import "github.com/kamaitachi/kamaitachi/internal/query/operation"

// Call is a request with the place for its response, as the method Call of a node, a gateway or an
// engine takes it. Package httpcompat passes every read and write to its backend in this form.
type Call = operation.Call
