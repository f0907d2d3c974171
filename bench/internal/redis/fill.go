package redis

import (
	"context"
	"fmt"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Fill stores the rows of a snapshot: a hash for each subject, and the script. Missing values are
// left out.
func Fill(ctx context.Context, addr string, r *protocol.Result) error {
	c, err := Dial(ctx, addr)
	if err != nil {
		return err
	}
	defer c.Close()
	for row, subject := range r.Subjects {
		key := subject.Key
		for column, id := range r.IDs {
			v := r.Value(row, column)
			if v != v {
				continue
			}
			text := strconv.FormatFloat(v, 'g', -1, 64)
			if err := c.Queue("HSET", key, id, text); err != nil {
				return fmt.Errorf("fill redis: %w", err)
			}
		}
	}
	if err := c.Queue("SCRIPT", "LOAD", rankScript); err != nil {
		return fmt.Errorf("fill redis: %w", err)
	}
	return c.Flush()
}
