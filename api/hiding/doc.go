// Package hiding decides what access lists hide from a user of the API.
//
// The state knows the lists of clients, tasks, schedules and repositories, and of their runs; see
// [fsm.View.GuardsOf]. It applies them to commands, so these rules can't change without a new
// version of the stored formats. This package adds everything else that reveals or changes a hidden
// object: its agent, certificates and tokens, and texts that mention it.
package hiding
