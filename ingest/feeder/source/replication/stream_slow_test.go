package replication

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgproto3"
)

func TestPartOfAMessageShowsALiveConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer near.Close()
		conn, err := pgconn.Construct(&pgconn.HijackedConn{Conn: near, Config: &pgconn.Config{
			BuildFrontend: pgproto3.NewFrontend, BuildContextWatcherHandler: func(*pgconn.PgConn) ctxwatch.Handler {
				return &pgconn.DeadlineContextWatcherHandler{Conn: near}
			}}})
		if err != nil {
			t.Fatal(err)
		}
		s := &stream{replicator: &replicator{conn: conn}}
		s.mutex.Lock()
		defer s.mutex.Unlock()
		for second := range 30 {
			part := []byte{0}
			if second == 0 {
				part = []byte{'d', 0, 0, 1, 0, 0} // the start of CopyData with 256 bytes
			}
			go far.Write(part)
			s.evidence.unanswered = 1
			s.reportAt = time.Now().Add(time.Second)
			s.evidence.due = s.reportAt
			s.heard = time.Now().Add(-time.Hour)
			if err := s.step(t.Context()); err != nil || s.evidence.unanswered != 0 || time.Since(s.heard) > time.Second {
				t.Fatalf("second %d: %v, %d unanswered, heard at %v", second, err, s.evidence.unanswered, s.heard)
			}
		}
		if s.evidence.progress != (progress{}) {
			t.Errorf("an incomplete message counts as progress: %+v", s.evidence.progress)
		}
	})
}
