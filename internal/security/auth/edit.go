package auth

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// NewUser is a user to be added to a users file.
type NewUser struct {
	Name     string
	Roles    protocol.Role
	Tables   []string // none = all
	Password string   // "" = the user gets a token
}

// minPassword is the least length of a password, in bytes.
const minPassword = 8

// Add adds a user to a users file, which is created where there is none. It returns the token of a
// user without a password: the file has only its hash. Errors wrap ErrUser, ErrUsersFile or those
// of the file system.
func Add(file string, n NewUser) (token string, err error) {
	if err := checkName(n.Name); err != nil {
		return "", fmt.Errorf("%w: %w", ErrUser, err)
	}
	if err := checkTables(n.Roles, n.Tables); err != nil {
		return "", fmt.Errorf("%w: %w", ErrUser, err)
	}
	token, s, err := newSecret(n.Password)
	if err != nil {
		return "", err
	}
	return token, edit(file, true, func(text []byte, all *users) ([]byte, error) {
		if all.byName[n.Name] != nil {
			return nil, fmt.Errorf("%w: %s already has a user %s; change its password with `kamaitachi user password`, or remove it "+
				"with `user remove`",
				ErrUser, file, n.Name)
		}
		if len(text) > 0 && !bytes.HasSuffix(text, []byte{'\n'}) {
			text = append(text, '\n')
		}
		return append(text, newUser(n.Name, n.Roles, n.Tables, s).line()+"\n"...), nil
	})
}

// SetPassword gives a user another password or, with "", a new token, which it returns.
func SetPassword(file, name, password string) (token string, err error) {
	token, s, err := newSecret(password)
	if err != nil {
		return "", err
	}
	return token, edit(file, false, func(text []byte, all *users) ([]byte, error) {
		u := all.byName[name]
		if u == nil {
			return nil, unknownUser(file, name)
		}
		return replaceLine(text, name, newUser(name, u.Roles, u.Tables, s).line()+"\n"), nil
	})
}

// Remove removes a user.
func Remove(file, name string) error {
	return edit(file, false, func(text []byte, all *users) ([]byte, error) {
		if all.byName[name] == nil {
			return nil, unknownUser(file, name)
		}
		return replaceLine(text, name, ""), nil
	})
}

// List returns the users of a file, in its order.
func List(file string) ([]*User, error) {
	all, err := readUsers(file)
	if err != nil {
		return nil, err
	}
	return all.all, nil
}

// HasToken reports whether the user shows a token and not a password.
func (u *User) HasToken() bool { return u.secret.token }

func unknownUser(file, name string) error {
	return fmt.Errorf("%w: %s has no user %s; `kamaitachi user list` lists the users", ErrUser, file, name)
}

// newSecret returns the secret of a password or, with "", of a new token.
func newSecret(password string) (token string, s secret, err error) {
	switch {
	case password == "":
		token, s = newToken()
	case len(password) < minPassword || len(password) > maxPassword:
		err = fmt.Errorf("%w: a password must have %d to %d bytes, this one has %d", ErrUser, minPassword, maxPassword, len(password))
	default:
		s = newPassword(password)
	}
	return token, s, err
}

// replaceLine returns the text of a users file with another line of a user, which is there.
func replaceLine(text []byte, name, line string) []byte {
	from := 0
	for old := range bytes.Lines(text) {
		if words := bytes.Fields(old); len(words) > 0 && string(words[0]) == name {
			return slices.Concat(text[:from], []byte(line), text[from+len(old):])
		}
		from += len(old)
	}
	return text
}

// edit replaces a users file by what change makes of it, as a whole: whoever reads it sees the old
// one or the new one. The new one lies beside it meanwhile, which also keeps two commands apart.
func edit(file string, create bool, change func(text []byte, all *users) ([]byte, error)) (err error) {
	if target, err := filepath.EvalSymlinks(file); err == nil {
		file = target
	}
	beside := file + ".new"
	f, err := os.OpenFile(beside, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: %s exists: another command is editing the file, or was killed; if none is running, delete it",
			ErrUsersFile, beside)
	}
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(beside) // why it is not needed is known
		}
	}()
	err = errors.Join(write(f, file, create, change), f.Close())
	if err != nil {
		return err
	}
	return os.Rename(beside, file)
}

// write writes the new users file, with the owner and permissions of the old one.
func write(f *os.File, file string, create bool, change func(text []byte, all *users) ([]byte, error)) error {
	old, err := os.Stat(file)
	var text []byte
	if err == nil {
		text, err = ReadPrivate(file, maxUsersFile)
	}
	if err != nil && !(create && errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("%w: %w", ErrUsersFile, err)
	}
	all, err := parseUsers(text, file)
	if err != nil {
		return err
	}
	if text, err = change(text, all); err != nil {
		return err
	}
	if len(text) > maxUsersFile {
		return fmt.Errorf("%w: %s would have %d bytes, the maximum is %d", ErrUsersFile, file, len(text), maxUsersFile)
	}
	if old != nil {
		if err := keepOwner(f, old); err != nil {
			return fmt.Errorf("preserve the owner and permissions of %s: %w", file, err)
		}
	}
	if _, err := f.Write(text); err != nil {
		return err
	}
	return f.Sync()
}
