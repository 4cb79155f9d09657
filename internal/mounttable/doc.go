// Package mounttable reads the kernel's table of the mounts of this process.
package mounttable
