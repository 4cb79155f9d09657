// Package kdf makes kopia derive the key of a repository from its password only once.
//
// A derivation takes up to a second of CPU time by design. kopia repeats it whenever it opens a repository,
// which a node does separately for writing, reading and verifying, and again after each pause. kopia has no
// option to pass a key, so importing this package replaces the entries of kopia's table of algorithms.
package kdf
