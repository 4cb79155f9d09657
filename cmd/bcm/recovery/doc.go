// Package recovery implements "bcm manager recover". After the loss of managers, it makes a
// survivor the only manager, or rebuilds one from a snapshot, a recovery kit or a copy of the state
// on a storage or in its bucket. The leader also uses it to rehearse recoveries.
//
// It changes the files of a manager that is not running, and needs no other member.
//
// The package also implements "bcm manager reset-password", which calls a running manager, and
// "bcm manager repository-passwords", which reads a recovery kit or a copy of the state.
package recovery
