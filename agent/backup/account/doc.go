// Package account finds the users and groups of this host, including those from LDAP, SSSD and
// other sources in nsswitch.conf. Without cgo, package os/user reads only /etc/passwd and
// /etc/group, so this package also asks the program getent if it is installed.
package account
