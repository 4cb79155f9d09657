package sesamstate

import (
	"slices"
	"strings"

	"bcm/fsm/access"
	"bcm/fsm/remote"
)

// SyncRevision is the setting with the revision of what servers should have: the applied
// index of the last change to users, groups, credentials or access lists.
const SyncRevision = "sync.revision"

// MaxSteps bounds the steps of one order; the rest follows in the next one.
const MaxSteps = 500

// SyncedKind is a kind of object that is kept in step, with the capability that a server needs for
// it.
type SyncedKind struct {
	Kind       remote.ObjectKind
	Capability string
}

// SyncedKinds are the kinds of objects that are kept in step, each with the capability that
// it needs. Kinds on which others depend come first.
var SyncedKinds = []SyncedKind{
	{remote.ServerGroup, CanGroups},
	{remote.ServerUser, CanUsers},
	{remote.ServerExternal, CanExternalGroups},
	{remote.ServerCredential, CanCredentials},
	{remote.ServerACL, CanACLs},
}

// builtInAccounts are the accounts that every server has. The cluster never changes them.
var builtInAccounts = []string{"administrator", "root", "sesam"}

// IsProtected reports whether the cluster never changes an object of a server: the built-in
// accounts and groups, and the accounts with which the cluster logs in. Letter case does
// not matter, because a server may accept "bcm" for its user "BCM".
func (s *SesamServer) IsProtected(kind remote.ObjectKind, name string) bool {
	switch kind {
	case remote.ServerUser:
		return strings.EqualFold(name, s.Account) || slices.Contains(builtInAccounts, strings.ToLower(name)) ||
			slices.ContainsFunc(s.Accounts, func(a GroupAccount) bool { return strings.EqualFold(a.Account, name) })
	case remote.ServerGroup:
		return access.IsBuiltInServerGroup(name)
	}

	return false
}
