// Package workload connects the engine with sources that are not files: databases, disks and virtual machines.
//
// Each of them is a [Kind] in a package below this one. It turns its data into the files of an ordinary snapshot,
// which restores alone, and may take unchanged parts from an earlier one. So copies, the bin, mounts and
// verifications need not know it, and it need not know the format of repositories.
package workload
