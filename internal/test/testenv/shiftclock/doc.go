// Package shiftclock shifts the clocks of Go programs, so that a simulation lets days pass in
// seconds. A [Driver] sets the time of its own process and of those that [Follow] it.
//
// The runtime reads both of its clocks through one pointer to a function of the kernel. The package
// puts a function of its own there, so only the last step of a build differs from the real program.
// That needs Linux on amd64, the build tag "simulation" and the linker flag -checklinkname=0.
// The times of files and the timers of TCP stay real.
package shiftclock
