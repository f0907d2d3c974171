// Package auth says who a client is and what it may do: the users file, passwords and tokens,
// roles, and the audit log (docs/operate/security.md). Node and gateway ask the same Guard on every
// port.
//
//	credentials -> Guard.Remembered: a token or password that was verified lately, in 0.2 us, without a lock
//	            -> Guard.Verify: a new one; a password takes 40 ms and may wait, so never on an event loop
//	request     -> User.Free: a bit of the operation, or else Guard.Permit, which looks at the message and writes the audit log
package auth
