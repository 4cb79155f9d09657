package accessapi

// ACLServer says who can use the object of an access list on one SEP sesam server. A name is that of an account
// there. It is "group NAME" if the accounts can't be shown, and "directory group NAME" for users of a directory.
type ACLServer struct {
	// Name of the server
	Server string `json:"server"`

	// Why the cluster doesn't write the list there now; empty if it does
	NotWritten string `json:"not_written,omitempty"`

	// Accounts that see the object although they are not on the list
	StillSee []string `json:"still_see"`

	// Accounts that see the object only through the list, once it is written
	Gain []string `json:"gain"`

	// Accounts on the list that a denial on the server names. The cluster hides the server's object from them
	Denied []string `json:"denied"`

	// The server's own entries for the object, which also stay if the list is removed
	Kept []string `json:"kept"`
}
