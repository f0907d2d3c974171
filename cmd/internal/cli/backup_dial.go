package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

// nodeDialer connects a backup or restore to single nodes, which the user need not have named.
type nodeDialer struct {
	// given is the value of -addr, whose credentials and TLS apply to all nodes.
	given string
	// name is the client's name in the logs of the nodes.
	name string
	// cluster, if it is not empty, is the id that the nodes must have.
	cluster string
	// timeout bounds each request.
	timeout time.Duration
}

// with connects to a node for the duration of call.
func (n nodeDialer) with(ctx context.Context, addr string, call func(*client.Client) error) error {
	given := credentials.List(n.given)
	o := client.Options{Addresses: []string{addr}, Name: n.name, ClusterID: n.cluster, Timeouts: client.Timeouts{Request: n.timeout}}
	if token, ambient := credentials.Find("", given); !ambient {
		o.Credentials.Token = token
	}
	o.TLS.On = slices.ContainsFunc(given, func(a string) bool { return strings.HasPrefix(a, credentials.SecureScheme) })
	c, err := client.Connect(ctx, o)
	if err != nil {
		return err
	}
	defer c.Close()
	return call(c)
}
