package rest

import "bcm/pki"

// Open decrypts a secret that was sealed with the same context.
func (a *API) Open(sealed []byte, sealContext string) (string, error) {
	text, err := pki.Open(a.Key, sealContext, sealed)
	return string(text), err
}

// Seal encrypts a secret and binds it to a context, such as server/ID. It returns nil for an empty
// secret.
func (c *Call) Seal(sealContext, secret string) []byte {
	if secret == "" {
		return nil
	}
	return pki.Seal(c.Key, sealContext, []byte(secret))
}

// SealUserPassword encrypts a user's new password for SEP sesam servers, if there are any. The
// state keeps it only until all of them have it.
func (c *Call) SealUserPassword(user, password string) []byte {
	if c.View.Servers.Len() == 0 {
		return nil
	}
	return c.Seal("secret/"+user, password)
}
