package certcmd

import (
	"maps"
	"slices"
	"time"

	"bcm/backoff"
	"bcm/fsm"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Bounds on the delay after failures.
const (
	ACMEMinDelay = 15 * time.Minute
	ACMEMaxDelay = 12 * time.Hour
)

// ACMERetryDelay returns the pause after so many failed requests in a row.
func ACMERetryDelay(failures int) time.Duration {
	return backoff.Delay(ACMEMinDelay, ACMEMaxDelay, failures)
}

// RecordACME records the progress and the result of a certificate request. Tokens are
// always replaced; other fields stay when they are not set. A change of the authority resets
// all state. A change of the domains keeps only the account.
type RecordACME struct {
	Directory      string            `cbor:"directory"`
	Domains        []string          `cbor:"domains"`
	RequestStarted bool              `cbor:"begun,omitempty"`
	Account        []byte            `cbor:"account,omitempty"`
	Tokens         map[string]string `cbor:"tokens,omitempty"`
	Certificate    *grid.Certificate `cbor:"certificate,omitempty"`
	Error          string            `cbor:"error,omitempty"` // why there is no certificate
	// after an error: the earliest time at which the authority may be asked again
	NotBefore fsm.Time `cbor:"not_before,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RecordACME) Apply(tx *fsm.Tx) (string, error) {
	if c.Directory == "" || len(c.Domains) == 0 {
		return "", errcode.InvalidField("directory", "an authority and domains are needed")
	}

	a := tx.ACME()
	if a.Directory != c.Directory {
		a = grid.ACME{Directory: c.Directory}
	}

	if !slices.Equal(a.Domains, c.Domains) {
		a = grid.ACME{
			Directory: c.Directory,
			Account:   a.Account,
			Domains:   c.Domains,
		}
	}

	if c.Account != nil {
		a.Account = c.Account
	}

	a.Tokens = maps.Clone(c.Tokens)
	switch cert := c.Certificate; {
	case c.RequestStarted:
		a.RetryAt = tx.At.Add(ACMEMinDelay) // in case the end of the request is never reported
		tx.Detail = "asked"
	case cert != nil:
		if err := checkKeyPair(cert); err != nil {
			return "", err
		}

		issued := *cert
		issued.Kind, issued.Directory = grid.HTTPSCertificate, c.Directory
		a.Certificate = &issued
		a.Failures = 0
		a.Error = ""

		// a certificate that is already old when it is issued must not be replaced at once
		a.RetryAt = tx.At.Add(ACMEMinDelay)
		tx.Detail = "signed, until " + cert.NotAfter.String()
	case c.Error != "":
		a.Failures++
		a.RetryAt = max(tx.At.Add(ACMERetryDelay(a.Failures)), c.NotBefore)
		a.Error = check.Truncate(c.Error, run.MaxMessage)
		tx.Detail = check.Truncate(c.Error, check.MaxName)
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.ACMESetting}, Value: table.MustEncode(a)})
	return fsm.ACMESetting, nil
}
