package sesamstate

import (
	"time"

	"bcm/fsm/table"
)

// Password is the password of a user that some servers have not got yet, or have lost. The cluster
// itself only keeps the hash, which is of no use to a server. The row is dropped when all
// servers have the password.
type Password struct {
	table.Meta // ID is that of the user
	// the password, sealed under "secret/ID"; empty after it has expired, when the user has to set the password again
	Sealed  []byte     `cbor:"sealed"`
	Waiting []string   `cbor:"waiting"` // ids of servers, sorted
	Expires table.Time `cbor:"expires"`
}

// KeepPasswords is how long a password is kept for servers that are offline. A server that
// comes back later has an older one, until the user sets a password again.
const KeepPasswords = 24 * time.Hour

// PasswordSchema describes the table and its indexes.
var PasswordSchema = table.Define(table.Schema[Password]{
	Name: "passwords",
	Meta: func(p *Password) *table.Meta { return &p.Meta },
	Indexes: []table.Index[Password]{
		table.ByNumber("expires", func(p *Password) *table.Time { return &p.Expires }, func(p *Password) bool {
			return len(p.Sealed) > 0
		}),
		// the passwords that each server still has to get
		table.ByEach("waiting", func(p *Password, emit func(string)) {
			for _, server := range p.Waiting {
				emit(server)
			}
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*Password) NewTable() table.Any { return table.New(PasswordSchema) }

// NoPassword is the password hash of a user without a password. It is the hash of a random
// text that nobody knows, so that a login takes as long as with any other user.
//
//nolint:gosec // no known password matches
const NoPassword = "$argon2id$v=19$m=19456,t=2,p=1$cuucm405Kqq6ThKnhb6xsQ$Ily7gVCboOkB3bZd7147mqzd1ksVhl2amlBPKFCbNG0"
