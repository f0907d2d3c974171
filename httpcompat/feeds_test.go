package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func afterAFeed(b *modelBackend) {
	w := &protocol.FeedWrite{Name: "pg", Cursor: "0/16B3800", Source: "postgres://db/app", Put: protocol.Put{Table: "finance"},
		Status: protocol.FeedStatus{Error: `no slot "pg"`, LagMillis: 1500, SlotBytes: 4096}}
	if _, err := b.apply(context.Background(), &protocol.Write{Feed: w}); err != nil {
		panic(err)
	}
}
