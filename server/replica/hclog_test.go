package replica

import (
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

func TestTheLibrarysTimeDoesNotReplaceTheTimestamp(t *testing.T) {
	var log testlog.Log
	hclogger(log.Logger()).Warn("failed to contact", "server-id", "n2", "time", time.Second)
	if log.Count("time=") != 1 || log.Count(" time_2=1s") != 1 {
		t.Error(log.String())
	}
}
