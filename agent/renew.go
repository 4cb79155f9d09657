package agent

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/pki"
)

// Renewer renews the certificate of a node.
type Renewer interface {
	// Renew signs the request for the calling node and returns the certificate and the trusted
	// CA certificates, both in PEM.
	Renew(ctx context.Context, csr []byte) (cert, ca []byte, err error)
}

// Waits between attempts to renew. No single wait is longer than renewMaxSleep, because timers
// don't notice a changed clock or a suspended machine.
const (
	minRenewPause = 5 * time.Second
	maxRenewPause = 10 * time.Minute
	renewMaxSleep = 10 * time.Second
	// the longest wait once the certificate has expired: the node can't work without one
	maxPauseWhenExpired = 10 * time.Second
	// all nodes hear of a step of a rotation at once, and spread their renewals over this time
	rotationSpread = 3 * time.Second
)

// RunRenewal renews the certificate until ctx ends: at a random time in the second half of its
// life, or at once if it isn't valid or the CA has changed. Open connections stay; new ones use the new certificate.
// renewed, if set, is called after each renewal.
func (i *Identity) RunRenewal(ctx context.Context, renewer Renewer, renewed func(), log hclog.Logger) error {
	at, wait := i.renewAt(), minRenewPause
	for {
		left := time.Until(at)
		if left > 0 && i.CheckUsable(time.Now()) == nil {
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(min(left, renewMaxSleep)):
			case <-i.outdated:
				at = time.Now().Add(rand.N(rotationSpread))
				if i.Holder.Valid(time.Now()) {
					_ = backoff.Sleep(ctx, time.Until(at)) // the next call notices the end of ctx
				}
			}

			continue
		}

		err := i.renew(ctx, renewer)
		if err == nil {
			log.Info("certificate renewed", "not_after", i.Holder.Certificate().NotAfter.UTC())
			select {
			case <-i.outdated: // it was about the old certificate
			default:
			}

			if renewed != nil {
				renewed()
			}

			// the new certificate can be invalid if one of the clocks is wrong
			at, err = i.renewAt(), i.CheckUsable(time.Now())
		}

		if err == nil {
			wait = minRenewPause
			continue
		}

		log.Warn("certificate not renewed", "not_after", i.Holder.Certificate().NotAfter.UTC(), "error", err)
		if backoff.Sleep(ctx, jitter(wait)) != nil {
			return nil //nolint:nilerr // the agent stops, which is no failure
		}

		limit := maxRenewPause
		if !i.Holder.Valid(time.Now()) && !isFinalRenewalError(err) {
			limit = maxPauseWhenExpired
		}

		wait = backoff.Delay(wait, limit, 2) // doubles the last pause, as the limit varies
	}
}

// isFinalRenewalError reports whether a manager was reached and decided, so that retrying soon
// won't help.
func isFinalRenewalError(err error) bool {
	code := fsm.CodeOf(err)
	return errors.Is(err, ErrExpired) || code == fsm.Denied || code == fsm.Invalid
}

func (i *Identity) renewAt() time.Time {
	cert := i.Holder.Certificate()
	return pki.RenewAt(cert.NotBefore, cert.NotAfter, rand.Float64())
}

func (i *Identity) renew(ctx context.Context, renewer Renewer) error {
	csr, err := i.SigningRequest()
	if err != nil {
		return err
	}

	callCtx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	cert, ca, err := renewer.Renew(callCtx, csr)
	if err != nil {
		return err
	}

	return i.Accept(i.Cluster(), cert, ca, nil)
}
