package fsm

import (
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// SyncRevision is the setting with the revision of what servers should have: the applied
// index of the last change to users, groups, credentials or access lists.
const SyncRevision = "sync.revision"

// MaxSteps bounds the steps of one order; the rest follows in the next one.
const MaxSteps = 500

// SyncedKind is a kind of object that is kept in step, with the capability that a server needs for
// it.
type SyncedKind struct {
	Kind       RemoteKind
	Capability string
}

// SyncedKinds are the kinds of objects that are kept in step, each with the capability that
// it needs. Kinds on which others depend come first.
var SyncedKinds = []SyncedKind{
	{ServerGroup, CanGroups},
	{ServerUser, CanUsers},
	{ServerExternal, CanExternalGroups},
	{ServerCredential, CanCredentials},
	{ServerACL, CanACLs},
}

// IsSynced reports whether objects of the kind are kept in step.
func (k RemoteKind) IsSynced() bool {
	return slices.ContainsFunc(SyncedKinds, func(synced SyncedKind) bool { return synced.Kind == k })
}

// CanSync reports whether the server has the capability for a kind of object.
func (s *SesamServer) CanSync(kind RemoteKind) bool {
	return slices.ContainsFunc(SyncedKinds, func(k SyncedKind) bool {
		return k.Kind == kind && s.MissingCapabilities[k.Capability] == ""
	})
}

// builtInAccounts are the accounts that every server has. The cluster never changes them.
var builtInAccounts = []string{"administrator", "root", "sesam"}

// IsProtected reports whether the cluster never changes an object of a server: the built-in
// accounts and groups, and the accounts with which the cluster logs in. Letter case does
// not matter, because a server may accept "bcm" for its user "BCM".
func (s *SesamServer) IsProtected(kind RemoteKind, name string) bool {
	switch kind {
	case ServerUser:
		return strings.EqualFold(name, s.Account) || slices.Contains(builtInAccounts, strings.ToLower(name)) ||
			slices.ContainsFunc(s.Accounts, func(a GroupAccount) bool { return strings.EqualFold(a.Account, name) })
	case ServerGroup:
		return IsBuiltInServerGroup(name)
	}

	return false
}

// SyncState is the progress of synchronising a managed server with the cluster.
type SyncState struct {
	ReachedRevision uint64     `cbor:"reached,omitempty"`  // the revision that the server has
	At              table.Time `cbor:"at,omitempty"`       // when the server reached that revision
	Failures        int        `cbor:"failures,omitempty"` // in a row
	RetryAt         table.Time `cbor:"retry_at,omitempty"` // after a failure
	Error           string     `cbor:"error,omitempty"`    // of the last attempt
	NeedsComparison bool       `cbor:"anew,omitempty"`     // the server has to be compared again, drift included
	Drift           []Step     `cbor:"drift,omitempty"`    // differences that are left to a person
	// the objects in the next report about the server are taken over, too; until then, the
	// cluster changes nothing there
	TakingOver bool `cbor:"taking,omitempty"`
	// further reports of one read follow; until then, users, groups and lists may not fit together
	Reporting bool `cbor:"reporting,omitempty" since:"15"`

	// Refused has the hashes ([Step.Wish]) of the steps that the server rejects. Only those wait
	// for RetryAt then; when there are none, all steps do.
	Refused []uint64 `cbor:"refused,omitempty"`

	// PendingSteps has the hashes of the steps that the server still has to get after it was
	// compared. All other differences are drift.
	PendingSteps []uint64 `cbor:"owed,omitempty"`
}

// Compared reports whether the server was compared with a revision, and does not have to be
// compared again.
func (s *SyncState) Compared(revision uint64) bool {
	return s.ReachedRevision == revision && s.At != 0 && !s.NeedsComparison
}

// RejectedStep returns the steps that are still to be done although an order has tried them.
// The server refused them, or it reported success but did not apply the change.
func RejectedStep(steps, tried []Step) []Step {
	wishes := StepHashes(tried)
	return slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return !ContainsHash(wishes, s.Wish) })
}

// End records the result of an order. tried has its steps, and left those that are still to be
// done. If the server answered all of them (allTried), only the steps in left wait for the next
// attempt. When an order has tried steps that were waiting, the remaining ones no longer wait.
func (s *SyncState) End(tried, left []Step, failed, allTried bool, failure string, at table.Time) {
	refused := slices.Clone(s.Refused)
	if !allTried || slices.ContainsFunc(tried, func(step Step) bool { return step.Refused }) {
		refused = nil
	}

	for i := range left {
		if allTried {
			refused = append(refused, left[i].Wish)
		}
	}

	slices.Sort(refused)
	s.Refused = refused
	switch {
	case failed:
		s.Error = failure
	case len(left) > 0:
		s.Error = "the server says that this is done, and it is not: " + SummariseSteps(left)
	case len(refused) == 0:
		s.Failures = 0
		s.RetryAt = 0
		s.Error = ""
		return
	default: // steps that were refused before keep waiting
		return
	}

	if len(left) < len(tried) { // some steps were carried out
		s.Failures = 0
	}

	s.Failures++
	s.RetryAt = at.Add(backoff.Delay(time.Second, 5*time.Minute, s.Failures))
}
