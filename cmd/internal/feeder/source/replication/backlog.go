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

// backlog keeps the messages about a table in a temporary file while the table is copied.
type backlog struct {
	file   *os.File
	linked bool // the system cannot remove an open file
	out    *bufio.Writer
	bytes  int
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

// add appends a message. The writer remembers an error, and each returns it.
func (b *backlog) add(message []byte) {
	_, _ = b.out.Write(binary.AppendUvarint(b.out.AvailableBuffer(), uint64(len(message))))
	_, _ = b.out.Write(message)
	b.bytes += len(message)
}

// each calls a function with all messages, after the last add.
func (b *backlog) each(handle func(pglogrepl.Message) error) error {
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
		left -= len(data)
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
