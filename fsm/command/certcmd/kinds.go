package certcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[IssueCertificate]("certificate.issue", 1, "", "node system"),
	fsm.DefineCommand[InstallKeyPair]("certificate.install", 1, access.CertificatesWrite, "plan"),
	fsm.DefineCommand[PostponeKeyPair]("certificate.postpone", 1, "", "plan"),
	fsm.DefineCommand[RecordACME]("certificate.acme", 1, "", "system"),
	fsm.DefineCommand[RevokeCertificate]("certificate.revoke", 1, access.CertificatesWrite, ""),
}
