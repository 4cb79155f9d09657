// Package world has the machines of a simulated grid: real processes of bcm, each with a network,
// disks and a clock of its own. It causes their faults, and knows nothing about backups.
//
// The calling process must be root, and the first one of new namespaces; see [Isolate]. So all that it
// makes ends with it.
package world
