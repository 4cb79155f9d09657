package sesamsim

import (
	"crypto/rand"
	"fmt"

	"bcm/internal/test/sesamsim/table"
)

// credentials returns the schema of the credentials for directories and stores. Secrets are
// accepted but returned as null. If a client sends the null back, the secret is deleted, so that
// tests detect such clients. Assumption: a real server does the same.
func credentials() *table.Schema {
	return &table.Schema{
		Name:   "credentials",
		Key:    "id",
		Label:  "name",
		Unique: []string{"name"},
		Fields: []table.Field{
			{Name: "name", MaxLength: 255},
			{Name: "type", Required: true},
			{
				Name:    "enabled",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "accessName"},
			{Name: "osAccessName"},
			{Name: "secret", Secret: true},
			{Name: "privateKey", Secret: true},
			{Name: "publicKey"},
			{Name: "hostName"},
			{Name: "port", Kind: table.Integer},
			{Name: "storeName"},
			{Name: "path"},
			{
				Name:    "rank",
				Kind:    table.Integer,
				Default: int64(0),
			},
			{Name: "userComment"},
		},
		Check: func(_ *table.Tx, _, r table.Row) error {
			if r.Text("name") == "" {
				r["name"] = fmt.Sprintf("auth.%s.%s", r.Text("type"), uuid())
			}
			return nil
		},
	}
}

// uuid returns a random UUID, version 4.
func uuid() string {
	b := make([]byte, 16)
	rand.Read(b) //nolint:errcheck // it never returns an error
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
