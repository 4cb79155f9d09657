// Package bytesize formats sizes for people, so that alerts and the command line use the same
// units.
package bytesize
