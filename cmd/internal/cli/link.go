package cli

import (
	"context"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

// link is how a command reaches the node that it asks: over a connection of its own, or over that
// of the shell which runs it.
type link struct {
	Streams
	shared  *client.Client // of a shell; nil = the command connects to addr
	format  string         // default of -o; "" = table
	addr    string
	numbers numberStyle
	set     *pflag.FlagSet // of the command
}

// flags defines -addr and the flags that say who asks. The commands of a shell have none of them.
func (l *link) flags(f *pflag.FlagSet) {
	l.set = f
	if l.shared == nil {
		addrFlag(f, l.Streams, &l.addr)
	}
}

// connect returns a client of the node, and a function to be called at the end.
func (l *link) connect(ctx context.Context) (c *client.Client, done func(), err error) {
	if l.shared != nil {
		return l.shared, func() {}, nil
	}
	c, err = client.Connect(ctx, client.Options{Addresses: credentials.List(l.addr), Name: "kamaitachi query", OnRequest: noteDelay})
	if err != nil {
		return nil, nil, err
	}
	return c, func() {
		c.AwaitSpread(ctx) // The next command may meet another node.
		c.Close()
	}, nil
}
