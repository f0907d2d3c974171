// Command fetchclient is the application of the benchmark ranking-fetch.
//
//	fetchclient NODE [REDIS]
//
// It reads rankings of scenario 3 into structs. With REDIS, it stores all of them there first, and
// then reads them with go-redis instead. Each line of its standard input is a statement: "digest"
// prints a digest of all rankings, and a duration reads them for that long and prints their number.
package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/vmihailenco/msgpack/v5"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The load is any full page of a list, sorted by any field in either order.
const (
	callers      = 32
	rankings     = 5_000
	listSubjects = 50
	pageRows     = 20
)

// stock is a row. Redis stores it as an array, which decodes faster than a map.
type stock struct {
	_msgpack           struct{} `msgpack:",as_array"`
	Subject            string
	OperatingIncome    *float64
	TotalOperatingCost *float64
	NetProfit          *float64
	OperatingProfit    *float64
}

var sortFields = []string{"operating_income", "total_operating_cost", "net_profit", "operating_profit"}

// reader returns the rows of ranking i.
type reader func(i int) ([]stock, error)

var ctx = context.Background()

func main() {
	c, err := client.Connect(ctx, client.Options{Addresses: os.Args[1:2]})
	check(err)
	queries := makeQueries(c)
	read := func(i int) ([]stock, error) { return client.Fetch[stock](ctx, c, &queries[i]) }
	if len(os.Args) > 2 {
		read = throughRedis(os.Args[2], read)
		queries = nil
		check(c.Close())
	}
	for statements := bufio.NewScanner(os.Stdin); statements.Scan(); {
		switch statement := statements.Text(); statement {
		case "":
			fmt.Println("end of answer")
		case "digest":
			fmt.Printf("%x\n", digest(read))
		default:
			d, err := time.ParseDuration(statement)
			check(err)
			fmt.Println(readFor(d, read))
		}
	}
}

// makeQueries returns the same rankings in every process.
func makeQueries(c *client.Client) []protocol.Snapshot {
	var all protocol.SubjectList
	check(c.Subjects(ctx, &protocol.ListSubjects{Limit: protocol.MaxLimit}, &all))
	random, queries := rand.New(rand.NewPCG(1, 1)), make([]protocol.Snapshot, rankings)
	for i := range queries {
		q := &queries[i]
		for _, at := range random.Perm(len(all.Subjects))[:min(listSubjects, len(all.Subjects))] {
			q.Subjects = append(q.Subjects, all.Subjects[at].Key)
		}
		q.Ranking = protocol.Ranking{Field: sortFields[random.IntN(len(sortFields))], Order: protocol.Order(random.IntN(2)),
			Offset: random.IntN(max(1, len(q.Subjects)-pageRows+1)), Limit: pageRows}
	}
	return queries
}

// throughRedis stores all rankings in Redis, and returns the reader of these copies.
func throughRedis(address string, source reader) reader {
	store, keys := redis.NewClient(&redis.Options{Addr: address, PoolSize: callers}), make([]string, rankings)
	for i := range keys {
		rows, err := source(i)
		check(err)
		encoded, err := msgpack.Marshal(rows)
		check(err)
		keys[i] = "fetch:" + strconv.Itoa(i)
		check(store.Set(ctx, keys[i], encoded, 0).Err())
	}
	return func(i int) (rows []stock, err error) {
		encoded, err := store.Get(ctx, keys[i]).Bytes()
		if err == nil {
			err = msgpack.Unmarshal(encoded, &rows)
		}
		return rows, err
	}
}

// digest returns a hash of the rows of all rankings, none of which may be empty.
func digest(read reader) []byte {
	hash := sha256.New()
	for i := range rankings {
		rows, err := read(i)
		check(err)
		if len(rows) == 0 {
			log.Fatalf("ranking %d has no rows", i)
		}
		check(json.NewEncoder(hash).Encode(rows))
	}
	return hash.Sum(nil)
}

// readFor lets each caller read random rankings for about the time d, and at least once. It returns
// the number of reads.
func readFor(d time.Duration, read reader) int64 {
	var (
		running sync.WaitGroup
		stop    atomic.Bool
		total   atomic.Int64
	)
	time.AfterFunc(d, func() { stop.Store(true) })
	for range callers {
		running.Go(func() {
			var reads int64
			for ; reads == 0 || !stop.Load(); reads++ {
				_, err := read(rand.IntN(rankings))
				check(err)
			}
			total.Add(reads)
		})
	}
	running.Wait()
	return total.Load()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
