//go:build simulation

package shiftclock

// install makes the runtime add [offsets] to its clocks. It reports whether it could.
func install() bool
