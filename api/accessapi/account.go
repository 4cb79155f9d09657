package accessapi

import "bcm/fsm"

// Account is a user or group as one SEP sesam server has it.
type Account struct {
	// Name of the server
	Server string `json:"server"`

	// Name on the server
	Name string `json:"name"`

	// Id on the server
	RemoteID string `json:"remote_id,omitempty"`

	// linked (to the cluster's), unlinked, local (the server keeps its own), missing (the server should have it) or
	// unknown (the server doesn't list such objects)
	State string `json:"state"`

	// Whether the cluster manages the server
	Managed bool `json:"managed"`

	Enabled bool `json:"enabled"`

	// Names of a user's groups on the server
	Groups []string `json:"groups"`

	// Names of a group's roles on the server; absent if they are unknown
	Roles *[]string `json:"roles,omitempty"`

	// Whether it differs from what the cluster wants or from its namesakes, or waits for a decision
	Differs bool `json:"differs"`

	// Whether it has the name that the cluster's user or group needs on the server
	Blocks bool `json:"blocks,omitempty"`

	// Why it differs or is unknown
	Reason string `json:"reason,omitempty"`

	// Why disabling or removing the cluster's user doesn't end this account at present
	Unended string `json:"unended,omitempty"`

	server     *fsm.SesamServer
	isListed   bool // the server has it, and is enabled
	isPending  bool // the cluster has a step for it
	awaitsRead bool // see [fsm.Pairing.AwaitedRead]
}

// UserServer is a SEP sesam server to which a user belongs. In a change, absent fields stay as they are.
type UserServer struct {
	// Id or name of the server, or * for all servers
	Server string `json:"server"`

	// Groups that the account has in place of the user's. They give no rights in the grid
	Groups *[]string `json:"groups,omitempty"`

	// In a change: the account gets the user's groups again
	Follow bool `json:"follow,omitempty"`

	// false disables only this account
	Enabled *bool `json:"enabled,omitempty"`
}
