// Package sesamgrid runs the real state, plans and connector against simulated SEP sesam servers, in one process.
// It needs no network, so it works in a synctest bubble.
package sesamgrid
