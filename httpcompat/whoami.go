package httpcompat

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveWhoami is GET /api/v2/whoami: the user of the request, with roles and tables. On a server
// without users, a client may do everything.
func serveWhoami(r *request) (response, error) {
	name, roles, tables := "", protocol.AllRoles&^protocol.RolePeer, []string(nil)
	if u := r.backend.user; u != nil {
		name, roles, tables = u.Name, u.Roles, u.Tables
	}
	text := render.AppendField(nil, `{"name":`, name)
	text = render.AppendTexts(append(text, `,"roles":`...), strings.Split(roles.String(), ","))
	text = render.AppendTexts(append(text, `,"tables":`...), tables)
	return response{text: append(text, '}')}, nil
}
