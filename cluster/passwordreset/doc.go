// Package passwordreset lets root on the host of a manager give a user a new password.
//
// The caller connects to the manager's members' port with that manager's own identity. Nobody has
// to be logged in: a caller who can read the manager's key can read all secrets of the cluster
// anyway.
package passwordreset
