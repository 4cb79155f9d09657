// Package stdout reads the standard output of a command that may leave processes running, such as
// a tunnel or a service. They inherit the pipe, so that it may never end.
package stdout
