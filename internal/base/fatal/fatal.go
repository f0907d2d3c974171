// Package fatal logs why a process ends, so that it never ends in silence.
package fatal

import (
	"context"
	"log/slog"
	"os"

	"github.com/kamaitachi/kamaitachi/internal/base/logkeys"
)

// Log logs an error after which the caller ends the process. It writes to standard error if log
// discards errors, as the logger of a program that embeds a node may do.
func Log(log *slog.Logger, message string, attrs ...any) {
	if !log.Enabled(context.Background(), slog.LevelError) {
		log = logkeys.NewLogger(slog.NewTextHandler(os.Stderr, nil))
	}
	log.Error(message, attrs...)
}
