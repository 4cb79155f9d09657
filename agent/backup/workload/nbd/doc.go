// Package nbd reads a disk over the protocol of network block devices, with its holes and QEMU's map of changes.
package nbd
