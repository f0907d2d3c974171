package client

import (
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spell returns a request that may be a ranking, or a copy of it, in the form that is sent. A node
// leaves out the overdue and delisted subjects of a ranking only on request, so the SDK makes that
// request by default. A request must be spelled only once.
func spell[M protocol.Message](request M) M {
	if protocol.NeedsFreshSpelled(request) {
		request = operation.Copy(request)
		protocol.SpellFresh(request)
	}
	return spellEmptyLists(request)
}
