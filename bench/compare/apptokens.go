package compare

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
)

const (
	// endUsers take turns. They are so many that each stays within the default limits.
	endUsers     = 5_000
	rankedStocks = 50
)

func openRepeatedScreen(ctx context.Context, t *trial) (meter, error) {
	token, secret, settings, err := t.newCredentials()
	if err != nil {
		return nil, err
	}
	n, err := t.startApp(ctx, &t.ends, appSpec{subjects: t.o.Subjects}, token, settings...)
	if err != nil {
		return nil, err
	}
	t.app.guarded = n
	users := make([]webClient, endUsers)
	for i := range users {
		users[i] = n.web
		if users[i].token, err = enduser.Sign(secret, strconv.Itoa(i), time.Now().Add(time.Hour), "screener"); err != nil {
			return nil, err
		}
	}
	request := savedScreener.body(seededRand(1), 0)
	sameRows := func(ctx context.Context) error {
		for _, web := range []webClient{n.web, users[0]} {
			cells, err := web.screenCells(ctx, request, savedScreener.columns)
			if err != nil {
				return err
			}
			if err := t.agree(0, cells); err != nil {
				return err
			}
		}
		return nil
	}
	if err := sameRows(ctx); err != nil {
		return nil, err
	}
	if t.replySize, err = users[0].responseSize(ctx, screenRoute, request); err != nil {
		return nil, err
	}
	var turn atomic.Int64
	m, err := t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller {
		return func(ctx context.Context) error {
			return users[turn.Add(1)%endUsers].send(ctx, screenRoute, request)
		}
	})
	return checked(m, sameRows), err
}

// openRankingOfSameSize ranks random stocks on the same node, with a token of the users file. Its
// page is the shortest that has as many bytes as the screen, to within 5 %.
func openRankingOfSameSize(ctx context.Context, t *trial) (meter, error) {
	const route = "/api/v2/snapshot"
	n := t.app.guarded
	for limit := 1; limit <= rankedStocks; limit++ {
		request := func(rnd *rand.Rand) string {
			return fmt.Sprintf(`{"table":"px","ids":["pe","close","move"],"field":"pe","limit":%d,"subjects":%s}`,
				limit, jsonList(n.data.someKeys(rnd, rankedStocks)))
		}
		got, err := n.web.responseSize(ctx, route, request(seededRand(1)))
		if err != nil {
			return nil, err
		}
		if math.Abs(got/t.replySize-1) <= 0.05 {
			return t.webMeter(ctx, n.web, route, request, n.PID())
		}
	}
	return nil, fmt.Errorf("no ranking of %d stocks has about %.0f bytes", rankedStocks, t.replySize)
}

func (w webClient) responseSize(ctx context.Context, route, request string) (float64, error) {
	var body bytes.Buffer
	err := w.copy(ctx, &body, route, request)
	return float64(body.Len()), err
}
