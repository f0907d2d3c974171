package auth

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// usersFile writes a users file and returns its path.
func usersFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAnErrorNamesFileLineAndCure(t *testing.T) {
	hash := newPassword("some password").String()
	for _, c := range []struct{ text, want string }{
		{"alice", "users:1: expected NAME ROLE[,ROLE] HASH [tables=A,B]; `kamaitachi user add` writes such a line"},
		{"# comment\n\nalice reed " + hash, `users:3: role "reed" is not known; expected read,write,admin,monitor,peer`},
		{"alice read, " + hash, `role "" is not known`},
		{"alice read s3cret-password", "the third field is not a hash; set a new password with `kamaitachi user password`"},
		{"alice read " + strings.Replace(hash, "m=19456", "m=4194304", 1), "the third field is not a hash"},
		{"alice read " + hash[:len(hash)-1], "the third field is not a hash"},
		{"alice read " + tokenHash + "00", "the third field is not a hash"},
		{"a:b read " + hash, "invalid user name"},
		{"kt_x read " + hash, "invalid user name"},
		{"alice read " + hash + " table=a", "expected tables=A,B"},
		{"alice read " + hash + " tables=a,,b", "use the table's number"},
		{"alice admin " + hash + " tables=a", "restricts only the roles read and write"},
		{"alice read,peer " + hash + " tables=a", "restricts only the roles read and write"},
		{"alice read " + hash + " tables=a b", "expected NAME"},
		{"alice read " + hash + "\nalice write " + hash, "users:2: user alice appears twice"},
		{"alice read \xff", "users: bad encoding: line 1 is not UTF-8; save the file as UTF-8"},
	} {
		_, err := readUsers(usersFile(t, c.text))
		if !errors.Is(err, ErrUsersFile) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") ||
			strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v, want %q", c.text, err, c.want)
		}
	}
}

func TestAFileThatOthersMayReadIsRefused(t *testing.T) {
	if othersMay == 0 {
		t.Skip("this system has no such permissions")
	}
	file := usersFile(t, "")
	for mode, fits := range map[os.FileMode]bool{0o600: true, 0o400: true, 0o640: true, 0o644: false, 0o660: false, 0o601: false} {
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		_, err := readUsers(file)
		if (err == nil) != fits || err != nil && !strings.Contains(err.Error(), "chmod 600 "+file) {
			t.Errorf("%04o: %v", mode, err)
		}
	}
	if _, err := readUsers(t.TempDir()); err == nil || !strings.Contains(err.Error(), "is not a regular file") {
		t.Errorf("of a directory: %v", err)
	}
}

func TestCommandsChangeOneLineOfAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "users")
	add := func(n NewUser) string {
		t.Helper()
		token, err := Add(file, n)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	add(NewUser{Name: "alice", Roles: protocol.RoleRead | protocol.RoleWrite, Password: "a password"})
	if err := os.WriteFile(file, append([]byte("# ours\n"), read(t, file)...), 0o600); err != nil {
		t.Fatal(err)
	}
	token := add(NewUser{Name: "bob", Roles: protocol.RoleRead, Tables: []string{"finance", "2"}})
	if got, err := Token(" "+token+"\r\n", "here"); err != nil || got != token {
		t.Errorf("the token %q: %q, %v", token, got, err)
	}
	before := string(read(t, file))
	if strings.Contains(before, token) || strings.Contains(before, "a password") {
		t.Errorf("the file has a secret: %s", before)
	}
	if again, err := SetPassword(file, "bob", ""); err != nil || again == token || again == "" {
		t.Errorf("another token is %q, %v", again, err)
	}
	if _, err := SetPassword(file, "bob", "another one"); err != nil {
		t.Error(err)
	}
	if err := Remove(file, "alice"); err != nil {
		t.Error(err)
	}
	text := string(read(t, file))
	if !strings.HasPrefix(text, "# ours\nbob read $argon2id$") || !strings.HasSuffix(text, " tables=finance,2\n") {
		t.Errorf("the file is %q", text)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm()&othersMay != 0 {
		t.Errorf("it has the mode %v, %v", info.Mode(), err)
	}
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestWhatCannotBeChangedLeavesTheFile(t *testing.T) {
	file := usersFile(t, "")
	if _, err := Add(file, NewUser{Name: "alice", Roles: protocol.RoleRead}); err != nil {
		t.Fatal(err)
	}
	before := string(read(t, file))
	for what, change := range map[string]func() error{
		"appears twice": func() error { return second(Add(file, NewUser{Name: "alice", Roles: protocol.RoleRead})) },
		"not a name":    func() error { return second(Add(file, NewUser{Name: "a b", Roles: protocol.RoleRead})) },
		"a short password": func() error {
			return second(Add(file, NewUser{Name: "bob", Roles: protocol.RoleRead, Password: "short"}))
		},
		"unknown":   func() error { return second(SetPassword(file, "bob", "")) },
		"not there": func() error { return Remove(file, "bob") },
	} {
		if err := change(); !errors.Is(err, ErrUser) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := os.WriteFile(file+".new", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Remove(file, "alice"); !errors.Is(err, ErrUsersFile) || !strings.Contains(err.Error(), "delete it") {
		t.Errorf("while another command changes the file: %v", err)
	}
	if got := string(read(t, file)); got != before {
		t.Errorf("the file was %q and is %q", before, got)
	}
	if _, err := os.Stat(file + ".new"); err != nil {
		t.Errorf("the file of the other command: %v", err)
	}
}

func second(_ string, err error) error { return err }

func TestATokenThatIsNoneIsNamed(t *testing.T) {
	for _, text := range []string{"", "kt_", "s3cret", tokenPrefix + strings.Repeat("a", 42), tokenPrefix + strings.Repeat("a", 44), tokenPrefix + strings.Repeat("/", 43)} {
		if _, err := Token(text, "file"); !errors.Is(err, ErrToken) || strings.Contains(err.Error(), "s3cret") || !strings.HasPrefix(err.Error(), "file: ") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := ReadToken(filepath.Join(t.TempDir(), "none")); !errors.Is(err, ErrToken) {
		t.Errorf("of a file that is not there: %v", err)
	}
}

func FuzzUsersFile(f *testing.F) {
	f.Add([]byte("# users\nalice read,write " + newPassword("password").String() + " tables=a,b\n"))
	_, s := newToken()
	f.Add([]byte("bob peer " + s.String()))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, err := parseUsers(text, "users")
		if err != nil {
			if !errors.Is(err, ErrUsersFile) {
				t.Errorf("%v", err)
			}
			return
		}
		var again []byte
		for _, u := range all.all {
			again = append(again, u.line()+"\n"...)
		}
		same, err := parseUsers(again, "users")
		if err != nil || len(same.all) != len(all.all) {
			t.Fatalf("%q becomes %q: %v", text, again, err)
		}
		for i, u := range same.all {
			if !u.same(all.all[i]) {
				t.Errorf("%q becomes %q", all.all[i].line(), u.line())
			}
		}
	})
}

func TestUsersFileWithCRLineEnds(t *testing.T) {
	_, s := newToken()
	file := usersFile(t, "\xef\xbb\xbf# ours\ralice read "+s.String()+"\rbob read "+newPassword("some password").String()+"\r")
	if err := Remove(file, "alice"); err != nil {
		t.Fatal(err)
	}
	if users, err := List(file); err != nil || len(users) != 1 || users[0].Name != "bob" {
		t.Errorf("got %v, %v; want bob alone", users, err)
	}
}
