// Package assemble implements [workload.Builder]. It writes the same objects as a backup of files, so kopia's own
// program reads its snapshots too.
package assemble
