package audit

// RefusedTries are refused logins as one user, from one network.
type RefusedTries struct {
	// id; "" for unknown names, which are not stored because one may be a password
	User    string `cbor:"user,omitempty"`
	From    string `cbor:"from"`
	Wrong   int    `cbor:"wrong,omitempty"`
	Limited int    `cbor:"limited,omitempty"` // refused without checking the password, because there had been too many
}
