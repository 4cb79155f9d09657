// Package throttle puts a relay with a limited rate and a delay in front of a server on the loopback interface. It is
// a TCP relay, so it has no loss and no windows of its own.
package throttle
