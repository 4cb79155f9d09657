// Package tokencmd has the commands that create and end join tokens, API tokens and sessions.
package tokencmd
