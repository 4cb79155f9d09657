// Package partstest implements [backup.Parts] in memory, for tests of divided runs with several
// engines in one process.
package partstest
