// Package division has the rows of divided runs: backups, restores and verifications on which
// several nodes work at once.
//
// The run's own node, the coordinator, cuts the work into parts. The cluster gives the parts to
// readers, and their results back to the coordinator. It doesn't know what a part contains.
//
// A [Division] is created when a run that asks for several readers is assigned to a node. Its
// [Part] rows end with that attempt; the division stays as a summary for as long as the run does.
package division
