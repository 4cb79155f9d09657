package fsm

import (
	"slices"
	"strings"
	"time"
)

// Roles of nodes.
const (
	RoleManager       = "cluster-manager"
	RoleBackupManager = "backup-manager"
	RoleStorage       = "backup-storage"
	RoleSesam         = "sesam-server"
	RoleClient        = "backup-client" // a client's own agent; see [Enrolment]
)

// ClientPollTimeout is how long the managers hold a request for orders of a client's own agent.
// There may be thousands of them, and most have nothing to do. It must be well below the time after
// which another process may take over a silent node.
const ClientPollTimeout = 10 * time.Second

// roles lists all roles, with the version of the stored formats that introduced them.
var roles = []struct {
	name  string
	since int
}{{RoleManager, 1}, {RoleBackupManager, 1}, {RoleStorage, 1}, {RoleSesam, 1}, {RoleClient, 5}}

// Roles returns all roles.
func Roles() []string {
	names := make([]string, len(roles))
	for i, r := range roles {
		names[i] = r.name
	}
	return names
}

// RoleNames are the roles in a command.
type RoleNames []string

// Since returns the version of the stored formats that introduced the newest of the roles.
func (names RoleNames) Since() (version int) {
	for _, r := range roles {
		if slices.Contains(names, r.name) {
			version = max(version, r.since)
		}
	}

	return version
}

// CheckRoles checks the roles of a node or a token against those that it may have.
func CheckRoles(names, allowed []string) error {
	if len(names) == 0 {
		return InvalidField("roles", "must have at least one of %s", strings.Join(allowed, ", "))
	}

	for _, r := range names {
		if !slices.Contains(allowed, r) {
			return NotOneOf("roles", r, allowed)
		}
	}

	if len(names) > 1 && slices.Contains(names, RoleClient) {
		return InvalidField("roles", "%s can't be combined with other roles", RoleClient)
	}

	return nil
}

// Has reports whether the node has the role.
func (n *Node) Has(role string) bool { return slices.Contains(n.Roles, role) }

// EffectiveRole returns the role in which the node would carry out an order for a role: a
// client's own agent does the work of a backup manager, for that client.
func (n *Node) EffectiveRole(role string) string {
	if role == RoleBackupManager && n.Has(RoleClient) {
		return RoleClient
	}
	return role
}

// CanActAs reports whether the node can carry out orders of the role: those of its own roles
// and, as a manager, those for SEP sesam servers.
func (n *Node) CanActAs(role string) bool {
	return n.Certificate != "" && (n.Has(n.EffectiveRole(role)) || role == RoleSesam && n.Has(RoleManager))
}

// Ready reports whether the node can get new work in the role.
func (n *Node) Ready(role string) bool { return n.Has(role) && n.Mode == Active && n.Works() }

// WhyUnready returns why the node gets no new work in a role, "" when it can get some.
func (n *Node) WhyUnready(role string) string {
	switch {
	case !n.Has(role):
		return "it is no " + role
	case n.Mode == Draining:
		return "it is draining"
	case n.Mode == Maintenance:
		return "it is in maintenance"
	case !n.Up():
		return "it is " + string(n.Status)
	case n.Sick:
		return n.Reason
	case role != RoleStorage:
	case n.IsRemovable():
		return WhyRemovable
	case n.WhyBucketUnusable() != "":
		return n.WhyBucketUnusable()
	case n.Bucket.Problem != "":
		return "its bucket has failed a check: " + n.Bucket.Problem
	case n.NearlyFull():
		return "less than 5 % of its space or inodes is free"
	}

	return ""
}
