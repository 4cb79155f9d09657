// Package revocation ends an open request when its user loses the right to it.
//
// A [Watch] sits between the handler and the connection, so handlers need no checks of their own.
// It also ends a request that is blocked because the client has stopped reading or sending.
package revocation
