package embedding

import "github.com/kamaitachi/kamaitachi/internal/query/operation"

// Call is a request with the place for its response, as the method Call of a node, a gateway or an
// engine takes it. A backend of package httpcompat serves the operations that have no method in its
// interfaces if it has that method too.
type Call = operation.Call
