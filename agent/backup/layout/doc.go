// Package layout describes the disks of this machine, so that a person can partition new ones alike.
package layout
