// Package format turns values into text for people, and for programs that read the output:
// tables, fields and JSON, sizes, numbers and times. It defines no command, and imports only
// fsm and libraries.
package format
