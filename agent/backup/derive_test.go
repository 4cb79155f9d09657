package backup_test

import (
	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/backup/kopia/kdf/kdftest"
)

func init() { kdf.Register(kdf.PBKDF2, kdftest.Quick) }
