// Package command has the commands that change the state, in a file for each noun.
//
// A command is a struct with a method Apply, which checks it against the state and changes rows in a
// [fsm.Tx]. [Kinds] lists all of them, with the rights that they need and who may propose them.
package command
