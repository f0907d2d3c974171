package noded

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// damageHint adds to an error about damaged data what the operator can do.
func damageHint(err error, c *conf.Config) error {
	if !errors.Is(err, store.ErrDamaged) {
		return err
	}
	do := "restore the directory from a backup (kamaitachi restore)"
	if c.OnJetStream() {
		do = "move the directory away and restart the node, which then loads a checkpoint and the log"
	} else if c.Server.Mode != conf.Standalone {
		do = "move the directory away and restart the node, which then copies its data from the others"
	}
	return fmt.Errorf("%w; kamaitachi verify -db %s lists what is damaged; %s; see docs/operate/recovery.md, Damage",
		err, shellword.Quote(c.Server.DataDir), do)
}
