// Package sesamcmd has the commands that add SEP sesam servers, record what they have, and keep
// them in step.
package sesamcmd
