package cli

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// sourceConfirmation guards the use of a stored source. Any writer of a feed's table chooses
// its URL and query, and the caller's password would go there. So a script confirms one definition
// by its digest; a plain -yes would confirm whatever is stored later.
type sourceConfirmation struct{ digest string }

func (s *sourceConfirmation) flag(f *pflag.FlagSet) {
	f.StringVar(&s.digest, "confirm", "", "connect without asking if the stored source has this `digest`, which a run without it prints")
}

// check returns nil if the caller has confirmed the definition.
func (s *sourceConfirmation) check(streams Streams, name string, d *record.Definition) error {
	sum := sha256.Sum256([]byte(d.String()))
	digest := hex.EncodeToString(sum[:16])
	if s.digest == digest {
		return nil
	}
	fmt.Fprintf(streams.Err, "this sends your database password to the source that is stored for the feed %s:\n  %s\n"+
		"if you trust it, -confirm %s skips the question\n", name, d, digest)
	if s.digest != "" {
		return usageError("-confirm: the stored source is not the one that you confirmed")
	}
	streams.Out = streams.Err // the question must be visible when the result is redirected
	err := new(confirmation).confirm(streams)
	if errors.Is(err, command.ErrUsage) {
		return usageError("standard input is not a terminal: confirm the source with -confirm")
	}
	return err
}
