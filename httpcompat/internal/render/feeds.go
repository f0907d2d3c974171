package render

import "github.com/kamaitachi/kamaitachi/protocol"

// AppendFeeds appends a list of feeds.
func AppendFeeds(dst []byte, l *protocol.FeedList) []byte {
	return AppendArray(dst, l.Feeds, func(dst []byte, f *protocol.Feed) []byte {
		dst = AppendField(dst, `{"name":`, f.Name)
		dst = AppendField(dst, `,"table":`, f.Table)
		dst = AppendField(dst, `,"source":`, f.Source)
		dst = AppendField(dst, `,"state":`, f.State(l.Now))
		dst = AppendInteger(dst, `,"lag_ms":`, f.LagMillis)
		dst = AppendInteger(dst, `,"slot_bytes":`, f.SlotBytes)
		dst = AppendInteger(dst, `,"heartbeat":`, f.Heartbeat)
		dst = AppendInteger(dst, `,"last_success":`, f.LastSuccess)
		dst = AppendField(dst, `,"last_error":`, f.LastError)
		dst = AppendInteger(dst, `,"last_error_at":`, f.LastErrorAt)
		dst = AppendField(dst, `,"cursor":`, f.Cursor)
		return append(dst, '}')
	})
}
