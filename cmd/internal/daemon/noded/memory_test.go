package noded

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/server"
)

func TestBoundedHistoryAlwaysHasABlockCache(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		memory          conf.Memory
		total, reply    int64
		replies, blocks int // -1 = none
		warned          bool
	}{
		{conf.Memory{Limit: 1 << 30}, 256 * mib, 128 * mib, 128 * mib, 128 * mib, false},
		{conf.Memory{Limit: 1 << 30}, 64 * mib, 128 * mib, 32 * mib, 32 * mib, true},
		{conf.Memory{History: mib}, 128 * mib, 128 * mib, 64 * mib, 64 * mib, true},
		{conf.Memory{History: mib}, 40 * mib, 128 * mib, -1, 40 * mib, true},
		{conf.Memory{History: mib}, 40 * mib, 0, -1, 40 * mib, false},
		{conf.Memory{}, 64 * mib, 128 * mib, 64 * mib, -1, false},
	} {
		var o server.Options
		var log bytes.Buffer
		config := conf.Config{Memory: c.memory, Cache: conf.Cache{MaxBytes: c.total, ReplyBytes: c.reply}}
		memoryOptions(&o, &config, slog.New(slog.NewTextHandler(&log, nil)))
		if o.ReplyBytes != c.replies || o.BlockBytes != c.blocks || (log.Len() > 0) != c.warned {
			t.Errorf("%+v: %d bytes for replies and %d for blocks; log: %s", c, o.ReplyBytes, o.BlockBytes, &log)
		}
	}
}

func TestOnlyColumnsThatAreSetLimitTheTimeIndex(t *testing.T) {
	for want, set := range map[int64][]string{0: nil, 64 << 20: {"memory.columns=64MiB"}} {
		config, err := conf.Load("", conf.LoadOptions{Set: set})
		if err != nil {
			t.Fatal(err)
		}
		var o server.Options
		if memoryOptions(&o, config, slog.New(slog.DiscardHandler)); o.Engine.ColumnBytes != want {
			t.Errorf("with %q, ColumnBytes is %d, want %d", set, o.Engine.ColumnBytes, want)
		}
	}
}
