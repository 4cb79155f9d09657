// Package jobcmd has the commands that create, run and end jobs. Each kind of job has a handler
// with the steps that differ.
package jobcmd
