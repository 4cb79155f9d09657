package kopia

import (
	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/backup/kopia/kdf/kdftest"
)

func init() {
	kdf.Register(kdf.PBKDF2, kdftest.Quick)
	kdf.Register(kdf.Scrypt, kdftest.Quick)
}
