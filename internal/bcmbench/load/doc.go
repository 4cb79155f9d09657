// Package load sends requests to a cluster from many clients at once, and measures their rate and
// latency and the CPU time that they need.
package load
