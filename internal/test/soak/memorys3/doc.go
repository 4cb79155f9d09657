// Package memorys3 is an S3 server for the simulation, in which a real one would have the wrong time. It
// has one bucket in memory, with versions and object lock, and checks no signatures.
package memorys3
