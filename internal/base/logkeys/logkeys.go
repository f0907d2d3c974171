// Package logkeys keeps the keys of a log line distinct. The handlers of log/slog write a key as
// often as they get it, and most readers keep only the last value. A library's "time" would thus
// replace the timestamp of the line.
package logkeys

import (
	"context"
	"log/slog"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/clip"
)

// stackKey is the key of a stack trace, which is long without repeating any input.
const stackKey = "stack"

// NewLogger returns a logger that writes to next, and never repeats a key in a line. The first use
// of a key keeps its name, and later ones get the suffix _2, _3 and so on. The timestamp, the level
// and the message come first. Oversized texts are shortened by package clip.
func NewLogger(next slog.Handler) *slog.Logger {
	if _, ok := next.(*handler); ok {
		return slog.New(next)
	}
	return slog.New(&handler{next: next, used: keys{slog.TimeKey, slog.LevelKey, slog.MessageKey}})
}

// handler renames attributes before it passes them on. It never changes, so it needs no lock.
type handler struct {
	next slog.Handler
	// used are the keys that every line of this handler has.
	used keys
	// prefix has the names of the open groups, each followed by a dot.
	prefix string
}

// Enabled implements slog.Handler.
func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	used := append(make(keys, 0, len(h.used)+r.NumAttrs()), h.used...)
	renamed := slog.NewRecord(r.Time, r.Level, clip.Message(r.Message), r.PC)
	for a := range r.Attrs {
		renamed.AddAttrs(used.rename(h.prefix, a))
	}
	return h.next.Handle(ctx, renamed)
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	used := slices.Clone(h.used)
	next := h.next.WithAttrs(used.renameAll(h.prefix, attrs))
	return &handler{next: next, used: used, prefix: h.prefix}
}

// WithGroup implements slog.Handler.
func (h *handler) WithGroup(name string) slog.Handler {
	if name == "" {
		return h
	}
	used := slices.Clone(h.used)
	name = used.claim(h.prefix, name)
	return &handler{next: h.next.WithGroup(name), used: used, prefix: h.prefix + name + "."}
}

// keys are the keys of a line. Each is prefixed with its groups, as the text format writes it, so
// that the keys are distinct in both formats.
type keys []string

// claim adds a key, with a suffix if the line has it already, and returns it without the prefix.
func (k *keys) claim(prefix, key string) string {
	name := key
	for n := 2; slices.Contains(*k, prefix+name); n++ {
		name = key + "_" + strconv.Itoa(n)
	}
	*k = append(*k, prefix+name)
	return name
}

// rename returns an attribute with keys that the line does not have yet, and adds those keys.
func (k *keys) rename(prefix string, a slog.Attr) slog.Attr {
	a.Value = a.Value.Resolve()
	switch {
	case a.Value.Kind() == slog.KindGroup:
		// The members of a group without a key belong to the enclosing group.
		if a.Key != "" {
			a.Key = k.claim(prefix, a.Key)
			prefix += a.Key + "."
		}
		a.Value = slog.GroupValue(k.renameAll(prefix, a.Value.Group())...)
	case !a.Equal(slog.Attr{}): // Handlers omit an empty attribute.
		a.Value = shortened(a)
		a.Key = k.claim(prefix, a.Key)
	}
	return a
}

// shortened returns the value of an attribute without the oversized input that it may repeat.
func shortened(a slog.Attr) slog.Value {
	if kind := a.Value.Kind(); kind != slog.KindString && kind != slog.KindAny || a.Key == stackKey {
		return a.Value
	}
	text := a.Value.String()
	if short := clip.Message(text); len(short) < len(text) {
		return slog.StringValue(short)
	}
	return a.Value
}

func (k *keys) renameAll(prefix string, attrs []slog.Attr) []slog.Attr {
	renamed := make([]slog.Attr, len(attrs))
	for i, a := range attrs {
		renamed[i] = k.rename(prefix, a)
	}
	return renamed
}
