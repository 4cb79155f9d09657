//go:build simulation

package main

import (
	"log"

	"bcm/internal/test/testenv/shiftclock"
)

// The simulation of a grid sets the server's clock.
func init() {
	if err := shiftclock.Follow(); err != nil {
		log.Fatal(err)
	}
}
