package wire

import "github.com/kamaitachi/kamaitachi/internal/net/netloop"

// The types that Loop and Token embed. Package embedding has those of Options and Limits.
type (
	// EventLoop is the part of a Loop that is independent of the protocol.
	EventLoop = netloop.Loop

	// LoopToken is the part of a Token that is independent of the protocol.
	LoopToken = netloop.Token
)
