package bench

import (
	"errors"
	"fmt"
	"time"
)

// Load describes a run. The zero value of each field but Scenario, Market and Addresses works.
type Load struct {
	Scenario  Scenario
	Market    *Market
	Addresses []Address     // connections are spread over them
	Conns     int           // connections; default 8
	Pipeline  int           // requests in flight on each connection; default 16
	Requests  int           // in all; default 100,000 unless Duration is given
	Duration  time.Duration // ends the run, if Requests does not end it earlier; default none
	Repeat    int           // this many distinct requests over and over; 0 = every request is new
	Rate      float64       // requests a second in an open loop; 0 = closed loop
	Burst     int           // requests that a connection of an open loop sends at a time, on Linux; default 1
	Seed      uint64        // of the requests; default 0
	Deck      *Deck         // source of new requests; default a new one
	// Ready encodes the requests before the clock starts, if Requests bounds them, so that encoding
	// takes no time from the measurement.
	Ready bool
	// Memory is where Ready encodes them; nil = new memory. Only one run at a time may use it.
	Memory *Memory
	// Priority gives the thread of an open loop a high priority, on Linux and for root. It is for
	// loads under which the server uses every processor. Under others it starves a thread of the
	// server that shares its processor: at half load on 150 connections, Redis had a p99 of 2.4 ms
	// with it and 0.3 without, a node 1.0 and 0.8 (medians of 20 rounds in turn).
	Priority bool
	// ServerPID is the process of the server on this machine, whose CPU time is measured; default
	// none.
	ServerPID int
	// Settle is the wait between the last reply and the reading of the server's CPU time, which
	// lags while a thread runs. Only very short runs need it.
	Settle time.Duration
	// Dialect returns the dialect of a new connection; default by the scheme of the address.
	Dialect func() Dialect
	// Progress is called about five times a second with the number of answered requests; default
	// none.
	Progress func(done int)
}

// Defaults of a Load.
const (
	DefaultConns    = 8
	DefaultPipeline = 16
	DefaultRequests = 100_000
)

// Limits of a Load.
const (
	maxConns    = 20_000
	maxPipeline = 4_096
)

// withDefaults returns l with defaults for zero fields.
func (l Load) withDefaults() Load {
	if l.Conns == 0 {
		l.Conns = DefaultConns
	}
	if l.Pipeline == 0 {
		l.Pipeline = DefaultPipeline
	}
	if l.Requests == 0 && l.Duration == 0 {
		l.Requests = DefaultRequests
	}
	if l.Rate > 0 {
		l.Conns = min(l.Conns, max(1, int(2*l.Rate))) // servers close connections that say nothing for seconds
	}
	if l.Deck == nil {
		l.Deck = &Deck{}
	}
	return l
}

// concurrency describes the connections that the load really opens, and their requests in flight.
func (l Load) concurrency() string {
	l = l.withDefaults()
	if l.Rate == 0 {
		return fmt.Sprintf("Connections: %d, pipeline depth: %d", l.Conns, l.Pipeline)
	}
	return fmt.Sprintf("Connections: %d, pipeline depth: as needed for %g requests per second", l.Conns, l.Rate)
}

// Validate refuses a load that cannot be run.
func (l Load) Validate() error {
	switch {
	case l.Scenario.Validate() != nil:
		return l.Scenario.Validate()
	case l.Market == nil || len(l.Market.Keys) == 0:
		return ErrEmptyMarket
	case (l.Scenario == TopicRanking || l.Scenario == TopicAtDate) && l.Market.Topic == "":
		return fmt.Errorf("bench: scenario %s needs the market's topic", l.Scenario)
	case len(l.Addresses) == 0:
		return errors.New("bench: no address to load")
	case l.Conns < 0 || l.Conns > maxConns:
		return fmt.Errorf("bench: %d connections are outside 1 to %d", l.Conns, maxConns)
	case l.Pipeline < 0 || l.Pipeline > maxPipeline:
		return fmt.Errorf("bench: %d requests in flight are outside 1 to %d", l.Pipeline, maxPipeline)
	case l.Requests < 0 || l.Repeat < 0 || l.Rate < 0 || l.Burst < 0 || l.Duration < 0:
		return errors.New("bench: requests, repeat, rate, burst and duration must not be negative")
	}
	return nil
}
