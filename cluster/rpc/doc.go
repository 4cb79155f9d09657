// Package rpc carries the calls of managers to each other: HTTP with CBOR over package transport.
//
// An error has the same meaning on both sides. Either the called manager refused the call with an
// [*fsm.Error], or a [*LeaderError] says that the caller should turn to another manager, and
// whether the call may have taken effect.
package rpc
