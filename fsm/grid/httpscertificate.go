package grid

import (
	"time"

	"bcm/backoff"
	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// KeyPairState is the state of the HTTPS certificate that the cluster has given a server or a
// manager.
type KeyPairState struct {
	Certificate string     `cbor:"certificate,omitempty"` // id of the certificate in use
	Failures    int        `cbor:"failures,omitempty"`    // consecutive failures to install the next certificate
	RetryAt     table.Time `cbor:"retry_at,omitempty"`    // earliest time of the next automatic renewal
	Error       string     `cbor:"error,omitempty"`       // of the last attempt
}

// RenewAt returns when an HTTPS certificate should be replaced: after two thirds of its
// lifetime. It returns 0 for certificates that are not renewed automatically.
func (c *Certificate) RenewAt() table.Time {
	if c.Kind != HTTPSCertificate || c.Imported {
		return 0
	}
	return c.NotBefore + (c.NotAfter-c.NotBefore)/3*2
}

// Fail records that the next certificate could not be installed, and when it may be tried
// again automatically.
func (p *KeyPairState) Fail(at table.Time, why string) {
	p.Failures++
	p.RetryAt = at.Add(InstallRetryDelay(p.Failures))
	p.Error = why
}

// InstallRetryDelay returns the pause before the next installation, after consecutive failures.
func InstallRetryDelay(failures int) time.Duration {
	return backoff.Delay(time.Hour, setting.Day, failures)
}
