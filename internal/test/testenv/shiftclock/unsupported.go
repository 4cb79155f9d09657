//go:build !simulation || !amd64

package shiftclock

func install() bool { return false }
