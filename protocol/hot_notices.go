package protocol

// This file is the hand-written codec for the notices of Result and ScreenResult.

// appendNotices appends the field "notices" of a message, and tells w whether it is present.
func appendNotices(dst []byte, w *fieldWriter, notices []Notice) []byte {
	dst = appendArray(dst, len(notices))
	for i := range notices {
		dst = notices[i].appendTo(dst)
	}
	w.wrote(dst, len(notices) > 0)
	return dst
}

func (n *Notice) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendString(dst, n.Code)
	w.wrote(dst, n.Code != "")
	dst = appendInt(dst, int64(n.Count))
	w.wrote(dst, n.Count != 0)
	dst = appendString(dst, n.Message)
	w.wrote(dst, n.Message != "")
	return w.finish(dst)
}

// notices reads a list of notices into new memory, so that callers may keep it.
func (c *cursor) notices() []Notice {
	list := resize([]Notice(nil), c.array(MaxNotices))
	for i := range list {
		c.field = "notices"
		f := c.fields(3)
		if f.next(c, "notices.code") {
			list[i].Code = c.str()
		}
		if f.next(c, "notices.count") {
			list[i].Count = c.count()
		}
		if f.next(c, "notices.message") {
			list[i].Message = c.str()
		}
	}
	return list
}
