// Package sesamaccount decides about the accounts and groups of SEP sesam servers. Each function takes the facts of
// both sides and returns a named decision. None reads or changes the state: commands and the comparison carry the
// decisions out. The first row of a table that fits counts.
package sesamaccount
