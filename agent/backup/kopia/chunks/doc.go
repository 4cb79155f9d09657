// Package chunks stores the contents of files with the same cuts and IDs as kopia's own writer, but with less CPU time
// and on all cores.
package chunks
