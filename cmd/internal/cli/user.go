package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// userCommand changes users files. Nodes and gateways read them again by themselves.
func userCommand(s Streams) *cobra.Command {
	return command.Group(userText, userAddCommand(s), userPasswordCommand(s), userListCommand(s), userRemoveCommand(s))
}

func userAddCommand(s Streams) *cobra.Command {
	return command.New(userAddText, 2, func(f *pflag.FlagSet) command.Run {
		roles := f.String("role", protocol.RoleRead.String(), "`roles` of the user, comma separated: "+protocol.AllRoles.String())
		choices(f, "role", strings.Split(protocol.AllRoles.String(), ",")...)
		var tables []string
		listVar(f, &tables, "tables", "`tables` that the read and write roles apply to, comma separated (default: all)")
		t := tokenFlags(f)
		return func(_ context.Context, args []string) error {
			if len(args) != 2 {
				return errFileAndName
			}
			parsed, err := protocol.ParseRoles(*roles)
			if err != nil {
				return usageError("-role: %v", err)
			}
			return t.give(s, args[1], func(password string) (token string, err error) {
				return auth.Add(args[0], auth.NewUser{Name: args[1], Roles: parsed, Tables: tables, Password: password})
			})
		}
	})
}

func userPasswordCommand(s Streams) *cobra.Command {
	return command.New(userPasswordText, 2, func(f *pflag.FlagSet) command.Run {
		t := tokenFlags(f)
		return func(_ context.Context, args []string) error {
			if len(args) != 2 {
				return errFileAndName
			}
			return t.give(s, args[1], func(password string) (token string, err error) {
				return auth.SetPassword(args[0], args[1], password)
			})
		}
	})
}

func userListCommand(s Streams) *cobra.Command {
	return command.New(userListText, 1, func(f *pflag.FlagSet) command.Run {
		format := f.String("o", "table", "output `format`: table, json or csv")
		choices(f, "o", "table", "json", "csv")
		return func(_ context.Context, args []string) error {
			if len(args) != 1 {
				return usageError("specify the users file")
			}
			users, err := auth.List(args[0])
			if err != nil {
				return err
			}
			g := &grid{columns: []string{"user", "roles", "tables", "shows"}}
			for _, u := range users {
				tables, shows := "all", "password"
				if len(u.Tables) > 0 {
					tables = strings.Join(u.Tables, ",")
				}
				if u.HasToken() {
					shows = "token"
				}
				g.rows = append(g.rows, []cell{textCell(u.Name), textCell(u.Roles.String()), textCell(tables), textCell(shows)})
			}
			return g.print(s.Out, *format)
		}
	})
}

func userRemoveCommand(Streams) *cobra.Command {
	return command.New(userRemoveText, 2, func(*pflag.FlagSet) command.Run {
		return func(_ context.Context, args []string) error {
			if len(args) != 2 {
				return errFileAndName
			}
			return auth.Remove(args[0], args[1])
		}
	})
}

var errFileAndName = usageError("specify the users file and the user")

// tokens are the flags that give a user a token in place of a password.
type tokens struct {
	print bool
	file  string
}

func tokenFlags(f *pflag.FlagSet) *tokens {
	t := &tokens{}
	f.BoolVar(&t.print, "token", false, "give the user a new token, which is printed once (default: a password)")
	f.StringVar(&t.file, "token-file", "", "give the user a new token, and write it to this new `file` that only you can read")
	return t
}

// give gives a user a new password, or a token that is printed or written to a file. change has it
// noted in the users file, and returns the token where the password is "".
func (t *tokens) give(s Streams, user string, change func(password string) (token string, err error)) error {
	switch {
	case t.file != "":
		return writeToken(t.file, change)
	case t.print:
		token, err := change("")
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(s.Out, token)
		return err
	}
	password, err := newPassword(s, user)
	if err == nil {
		_, err = change(password)
	}
	return err
}

// writeToken writes a new token to a new file. The file is there before the users file knows the
// token, which is lost otherwise.
func writeToken(file string, change func(password string) (token string, err error)) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	token, err := change("")
	if err == nil {
		_, err = fmt.Fprintln(f, token)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(file))
	}
	return nil
}

// errPasswords is why a password is not taken.
var errPasswords = errors.New("the two passwords differ; nothing was changed")

// maxPasswordLine bounds the line of a password on standard input, in bytes.
const maxPasswordLine = 4 << 10

// newPassword asks for a password: twice on a terminal, where it is not shown, or else for one line
// of standard input.
func newPassword(s Streams, user string) (string, error) {
	in, ok := s.In.(*os.File)
	if !ok || !progress.OnTerminal(in) {
		line, err := bufio.NewReader(io.LimitReader(s.In, maxPasswordLine)).ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return "", err
		}
		if line = strings.TrimRight(line, "\r\n"); line == "" {
			return "", usageError("no password on standard input: provide it as one line, or use -token")
		}
		return line, nil
	}
	ask := func(prompt string) (string, error) {
		fmt.Fprint(s.Err, prompt)
		password, err := term.ReadPassword(int(in.Fd()))
		fmt.Fprintln(s.Err)
		return string(password), err
	}
	first, err := ask("Password for " + user + ": ")
	if err != nil {
		return "", err
	}
	if first == "" {
		return "", usageError("the password is empty")
	}
	second, err := ask("Again: ")
	if err == nil && first != second {
		err = errPasswords
	}
	return first, err
}
