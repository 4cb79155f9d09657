package sesamstate

// GroupAccount is the account on a SEP sesam server with which the cluster acts for the
// members of a group. The members never see it.
type GroupAccount struct {
	Group         string `cbor:"group"` // id; "" for the cluster's own account
	Account       string `cbor:"account"`
	Password      []byte `cbor:"password"` // sealed under [GroupAccount.SealContext]
	PasswordIndex uint64 `cbor:"said"`     // index at which the password was last set
}

// SealContext returns the context that the password is sealed for.
func (a *GroupAccount) SealContext(server string) string {
	if a.Group == "" {
		return "server/" + server
	}
	return "server/" + server + "/" + a.Group
}
