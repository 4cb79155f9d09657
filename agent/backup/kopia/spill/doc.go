// Package spill keeps data in temporary files when it would need too much memory: a file, a sorter
// and a set. The files have no names, so the system removes them even if the process is killed.
package spill
