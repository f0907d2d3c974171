package replication

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"os"

	"github.com/jackc/pglogrepl"
)

// maxBacklog limits the disk space of a backlog, in bytes.
const maxBacklog = 4 << 30

var errBacklogFull = fmt.Errorf("they exceed %d GiB, so the table will be copied again", maxBacklog>>30)

// backlog keeps the messages about a table in a temporary file while the table is copied.
type backlog struct {
	file   *os.File
	linked bool // the system cannot remove an open file
	out    *bufio.Writer
	bytes  int64
	err    error // why the messages were discarded
}

func newBacklog() (*backlog, error) {
	file, err := os.CreateTemp("", "kamaitachi-backlog-")
	if err != nil {
		return nil, backlogError(err)
	}
	return &backlog{file: file, linked: os.Remove(file.Name()) != nil, out: bufio.NewWriter(file)}, nil
}

func backlogError(err error) error {
	return fmt.Errorf("keep the changes during a copy in TMPDIR: %w", err)
}

// add appends a message. The first failure frees the disk space and is returned. Later calls do
// nothing, and each returns that failure.
func (b *backlog) add(message []byte) error {
	if b.err != nil {
		return nil //nolint:nilerr // an earlier call has returned it
	}
	b.bytes += int64(len(message))
	err := errBacklogFull
	if b.bytes <= maxBacklog {
		_, _ = b.out.Write(binary.AppendUvarint(b.out.AvailableBuffer(), uint64(len(message))))
		_, err = b.out.Write(message) // the writer repeats an earlier error
	}
	if err != nil {
		b.err = backlogError(err)
		b.close()
	}
	return b.err
}

// each calls a function with all messages, after the last add.
func (b *backlog) each(handle func(pglogrepl.Message) error) error {
	if b.err != nil {
		return b.err
	}
	if err := b.out.Flush(); err != nil {
		return backlogError(err)
	}
	if _, err := b.file.Seek(0, io.SeekStart); err != nil {
		return backlogError(err)
	}
	for in, left := bufio.NewReader(b.file), b.bytes; left > 0; {
		size, err := binary.ReadUvarint(in)
		if err != nil || size == 0 || size > uint64(left) {
			return backlogError(cmp.Or(err, io.ErrUnexpectedEOF))
		}
		data := make([]byte, size)
		if _, err := io.ReadFull(in, data); err != nil {
			return backlogError(err)
		}
		left -= int64(len(data))
		message, err := pglogrepl.Parse(data)
		if err != nil {
			return backlogError(err)
		}
		if err := handle(message); err != nil {
			return err
		}
	}
	return nil
}

// close discards the messages. The backlog may be nil.
func (b *backlog) close() {
	if b == nil {
		return
	}
	_ = b.file.Close() // its content is no longer needed
	if b.linked {
		_ = os.Remove(b.file.Name())
	}
}
