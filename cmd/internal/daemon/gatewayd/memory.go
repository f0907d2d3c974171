package gatewayd

import (
	"fmt"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
)

// How memory.limit is divided, in bytes.
const (
	ownMemory   = 128 << 20 // of a gateway that nobody asks: the program, and what it caches
	leastMemory = 64 << 20  // for clients
)

// limitMemory bounds what clients can make grow by memory.limit, and limits the heap.
func limitMemory(o *gateway.Options, c *conf.Config, env []string, log *slog.Logger) error {
	clients, err := fitMemory(o, c)
	if clients > 0 && daemon.LimitHeap(c.Memory.Limit, env, log) {
		log.Info("memory limit set", "limit", c.Memory.Limit, "clients", clients)
	}
	return err
}

// fitMemory lowers the limits of the options to fit memory.limit. It returns the bytes for clients,
// or 0 if there is no limit.
func fitMemory(o *gateway.Options, c *conf.Config) (clients int64, err error) {
	limit := c.Memory.Limit
	if limit == 0 {
		return 0, nil
	}
	if clients = limit - ownMemory; clients < leastMemory {
		return 0, fmt.Errorf("memory.limit is %d; a gateway needs at least %d (%dMiB)", limit, ownMemory+leastMemory, (ownMemory+leastMemory)>>20)
	}
	clients /= 2 // a reply is also in the buffers in which it comes from its node and is printed
	o.Limits = o.Limits.Within(clients)
	o.Limits.Memory = netloop.NewMemory(clients)
	o.Client.Pool.MaxReply = min(o.Client.Pool.MaxReply, o.Limits.MaxReply)
	return clients, nil
}
