package fsm

import (
	"slices"
	"strings"
)

// Right is something that a group may do, written as an area, a colon and a verb.
type Right string

// The rights. Everyone who is logged in has Self. All stands for every right, including
// those of later versions.
const (
	AllRights         Right = "*"
	SelfRight         Right = "self"
	NodesRead         Right = "nodes:read"
	NodesWrite        Right = "nodes:write"
	UsersRead         Right = "users:read"
	UsersWrite        Right = "users:write"
	GroupsRead        Right = "groups:read"
	GroupsWrite       Right = "groups:write"
	TokensRead        Right = "tokens:read"
	TokensWrite       Right = "tokens:write"
	CertificatesRead  Right = "certificates:read"
	CertificatesWrite Right = "certificates:write"
	DataRead          Right = "data:read" // clients, tasks, schedules, repositories, assignments
	DataWrite         Right = "data:write"
	BackupsRead       Right = "backups:read"
	BackupsRun        Right = "backups:run"
	BackupsRestore    Right = "backups:restore"
	BackupsDelete     Right = "backups:delete"
	ClusterRead       Right = "cluster:read"
	ClusterWrite      Right = "cluster:write"
	EventsRead        Right = "events:read"
)

// Rights returns every right that a group can be given, without [AllRights] and [SelfRight].
func Rights() []Right {
	return []Right{
		NodesRead, NodesWrite, UsersRead, UsersWrite, GroupsRead, GroupsWrite, TokensRead, TokensWrite,
		CertificatesRead, CertificatesWrite, DataRead, DataWrite,
		BackupsRead, BackupsRun, BackupsRestore, BackupsDelete, ClusterRead, ClusterWrite, EventsRead,
	}
}

// AccessRights is what a user may do now: the rights of all enabled groups of the user, and the
// highest of their ranks.
type AccessRights struct {
	User   string
	Groups []string
	Rights []Right
	Rank   int
}

// May reports whether the user has the right.
func (a AccessRights) May(r Right) bool {
	return slices.Contains(a.Rights, AllRights) || slices.Contains(a.Rights, r)
}

// Need returns an error when the user lacks the right. The error names the right and the
// object.
func (a AccessRights) Need(r Right, object string) error {
	if a.May(r) {
		return nil
	}
	if object != "" {
		object = " on " + object
	}

	return Errorf(Denied, "user %s needs the right %s%s, which none of the groups %s gives",
		a.User, r, object, JoinOrNone(a.Groups))
}

// NeedClusterAccount returns an error when the user may not act on a server under the cluster's
// account, which may change the server's users too.
func (a AccessRights) NeedClusterAccount(server string) error {
	if err := a.Need(NodesWrite, "node "+server); err != nil {
		return err
	}
	return a.Need(UsersWrite, "node "+server+" (the account of the cluster there may change users too)")
}

// JoinOrNone joins names with commas. It returns "(none)" for an empty list.
func JoinOrNone(names []string) string {
	if len(names) == 0 {
		return "(none)"
	}
	return strings.Join(names, ", ")
}
