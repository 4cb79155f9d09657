package sesamaccount

// UserConflict has the facts about a user who gets the data of an account on one server.
type UserConflict struct {
	IsPaired     bool // otherwise the account is a namesake on a standalone server
	IsImported   bool
	HasOwnGroups bool // on that server, or the user doesn't belong to it

	UserIsEnabled     bool
	AccountIsDisabled bool // in the cluster, for that server alone
	IsEnabledOnServer bool
}

// GroupTarget says who gets the groups that an account has on its server.
type GroupTarget string

// The targets.
const (
	ToAccount GroupTarget = "account" // only this account; they give no rights in the grid
	ToUser    GroupTarget = "user"    // the user, with their rights in the grid and on other servers
	ToNobody  GroupTarget = "nobody"
)

// UserCopy is the decision about such a user.
type UserCopy struct {
	Groups               GroupTarget
	UserIsEnabled        bool
	AccountStaysDisabled bool
}

// DecideUserCopy says what a user gets from a server's account.
//
//	paired   imported   own groups   groups go
//	yes      any        yes          ToAccount
//	yes      yes        any          ToAccount
//	no       yes        any          ToNobody: she must not get a namesake's rights
//	any      no         any          ToUser
//
//	on the server   account in the cluster   paired   the user
//	disabled        disabled                 any      stays as she is, and the account stays disabled
//	disabled        enabled                  any      is disabled
//	enabled         any                      yes      is enabled
//	enabled         any                      no       stays as she is
func DecideUserCopy(c UserConflict) UserCopy {
	decision := UserCopy{Groups: ToUser, UserIsEnabled: c.UserIsEnabled}

	switch {
	case c.IsPaired && (c.HasOwnGroups || c.IsImported):
		decision.Groups = ToAccount
	case c.IsImported:
		decision.Groups = ToNobody
	}

	switch {
	case !c.IsEnabledOnServer && c.AccountIsDisabled:
		decision.AccountStaysDisabled = true
	case !c.IsEnabledOnServer:
		decision.UserIsEnabled = false
	case c.IsPaired:
		decision.UserIsEnabled = true
	}

	return decision
}
