// Package copies describes the copies of repositories for the API: their state, their size, how
// long their quota lasts, and when the space of old copies comes back.
package copies
