// Package dial opens all outgoing connections, also while name servers are slow or down.
//
// Each connection looks its host up, so a name that moves is followed. A lookup outlives its
// caller, and asks the other name servers as soon as the first one hesitates. If no answer comes
// in time, the addresses of earlier lookups are used. [Remember] keeps those in a file.
package dial
