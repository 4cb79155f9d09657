// Package errcode defines the error that the state machine returns and that a client of the API receives, and its
// codes.
//
// It imports no other package of bcm, so that package client can use it without linking the state machine. Package
// fsm has aliases of its names, and the functions that make errors.
package errcode
