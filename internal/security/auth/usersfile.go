package auth

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A users file has one line for each user: NAME ROLE[,ROLE] HASH [tables=A,B]. Empty lines and
// lines that begin with # do not count.
const (
	// maxUsersFile bounds the file, in bytes: some 5,000 users.
	maxUsersFile = 1 << 20
	// maxName bounds the name of a user, in bytes.
	maxName    = 64
	tablesWord = "tables="
	comment    = "#"
)

// users are those of a file, in its order.
type users struct {
	all    []*User
	byName map[string]*User
	tokens []*User // those with a token
}

// readUsers reads a users file.
func readUsers(file string) (*users, error) {
	text, err := ReadPrivate(file, maxUsersFile)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsersFile, err)
	}
	return parseUsers(text, file)
}

// parseUsers reads the text of a users file.
func parseUsers(text []byte, file string) (*users, error) {
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUsersFile, file, err)
	}
	u := &users{byName: map[string]*User{}}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		words := strings.Fields(string(line))
		if len(words) == 0 || strings.HasPrefix(words[0], comment) {
			continue
		}
		user, err := parseUser(words)
		if err != nil {
			return nil, lineFault(file, number, err.Error())
		}
		if u.byName[user.Name] != nil {
			return nil, lineFault(file, number, "user "+user.Name+" appears twice; delete one of the lines")
		}
		u.all, u.byName[user.Name] = append(u.all, user), user
		if user.secret.token {
			u.tokens = append(u.tokens, user)
		}
	}
	return u, nil
}

func lineFault(file string, line int, what string) error {
	return fmt.Errorf("%w: %s:%d: %s", ErrUsersFile, file, line, what)
}

// parseUser reads the words of a line.
func parseUser(words []string) (*User, error) {
	if len(words) < 3 || len(words) > 4 {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "expected NAME ROLE[,ROLE] HASH [tables=A,B]; `kamaitachi user add` writes such a line")
	}
	if err := checkName(words[0]); err != nil {
		return nil, err
	}
	roles, err := protocol.ParseRoles(words[1])
	if err != nil {
		return nil, err
	}
	s, ok := parseSecret(words[2])
	if !ok {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "the third field is not a hash; set a new password with `kamaitachi "+
			"user password`")
	}
	var tables []string
	if len(words) == 4 {
		list, found := strings.CutPrefix(words[3], tablesWord)
		if !found {
			return nil, protocol.Errorf(protocol.CodeBadRequest, "unknown field %.40q; expected tables=A,B", words[3])
		}
		tables = strings.Split(list, ",")
	}
	if err := checkTables(roles, tables); err != nil {
		return nil, err
	}
	return newUser(words[0], roles, tables, s), nil
}

// checkName refuses what is no name of a user.
func checkName(name string) error {
	odd := func(r rune) bool {
		return !unicode.IsPrint(r) || unicode.IsSpace(r) || r == ':' || r == '/' || r == '@'
	}
	if name == "" || len(name) > maxName || strings.HasPrefix(name, comment) || strings.HasPrefix(name, tokenPrefix) ||
		!utf8.ValidString(name) || strings.ContainsFunc(name, odd) {
		return protocol.Errorf(protocol.CodeBadRequest, "invalid user name %.80q: a name has up to %d bytes without spaces, colons, "+
			"slashes and @, and does not begin with # or kt_", name, maxName)
	}
	return nil
}

// checkTables refuses tables of a user whose roles they do not narrow.
func checkTables(roles protocol.Role, tables []string) error {
	const narrowed = protocol.RoleRead | protocol.RoleWrite
	switch {
	case len(tables) == 0:
	case slices.ContainsFunc(tables, func(t string) bool {
		return t == "" || !utf8.ValidString(t) || strings.ContainsFunc(t, func(r rune) bool { return r == ',' || unicode.IsSpace(r) || !unicode.IsPrint(r) })
	}):
		return protocol.Errorf(protocol.CodeBadRequest, "tables: a name is empty or has a space or comma; use the table's number")
	case roles&narrowed == 0 || roles&protocol.RolePeer != 0:
		return protocol.Errorf(protocol.CodeBadRequest, "tables= restricts only the roles read and write; a user with %s "+
			"cannot have it", roles)
	}
	return nil
}
