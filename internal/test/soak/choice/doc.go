// Package choice makes the choices of a step of the simulation, and gives them names.
//
// A seed explores, but its story changes whenever an operation draws its numbers in another way. So a test names
// the choices, such as "harm=changed", and fails if the step no longer offers them.
package choice
