package httpscert

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/crypto/acme"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/backoff"
	"bcm/internal/dial"
	"bcm/pki"
)

// Cluster is the part of the managers' interface that an [Authority] uses.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Challenge types, by which an authority checks that a domain leads to the managers.
const (
	TLSALPN01 = "tls-alpn-01" // the authority connects to the HTTPS port, as port 443 of the domain
	HTTP01    = "http-01"     // the authority sends a request to port 80 of the domain
)

// ACMEProtocol is the ALPN protocol of [TLSALPN01] connections.
const ACMEProtocol = acme.ALPNProto

// AuthorityConfig configures an external authority and the certificate to request from it.
type AuthorityConfig struct {
	Directory string   // URL of the ACME directory
	Email     string   // contact address for the account; may be empty
	Domains   []string // the first one names the certificate
	Challenge string   // [TLSALPN01] or [HTTP01]
	CA        []byte   // in PEM: additional CA certificates to trust for the authority's own HTTPS port

	Cluster Cluster
	Key     pki.Key          // encrypts secrets in the replicated state
	Now     func() time.Time // nil means [time.Now]
	Log     hclog.Logger
}

// Authority requests one HTTPS certificate for all managers from an external authority (ACME,
// RFC 8555). The leader sends the requests; every manager can answer the challenges. It is safe
// for concurrent use.
type Authority struct {
	cfg  AuthorityConfig
	http *http.Client
}

const (
	attemptTimeout  = 5 * time.Minute  // for one attempt to get a certificate
	requestTimeout  = 30 * time.Second // for one request
	maxRetries      = 2                // retries of a request that failed on the authority's side
	retryPause      = time.Second
	maxNonceRetries = 10          // retries of a request whose nonce was refused; no other 400 is retried
	maxSleep        = time.Minute // maximum sleep, because timers don't notice a changed clock or a suspended machine
)

// NewAuthority returns an Authority without sending a request.
func NewAuthority(cfg AuthorityConfig) (*Authority, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if len(cfg.CA) > 0 && !roots.AppendCertsFromPEM(cfg.CA) {
		return nil, errors.New("https.acme.ca_file contains no PEM certificate")
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}

	return &Authority{
		cfg,
		&http.Client{
			Timeout: requestTimeout,
			Transport: &http.Transport{
				DialContext:     dial.Context,
				Proxy:           http.ProxyFromEnvironment,
				TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
			},
		},
	}, nil
}

// Run requests the next certificate whenever one is due. It is a task of the leader: it returns
// nil when the term ends, and an error after a failed attempt. The time of the next attempt is in
// the replicated state, so neither another call nor another leader causes more requests.
func (a *Authority) Run(term context.Context) error {
	for term.Err() == nil {
		v, err := a.cfg.Cluster.View(term, fsm.Local())
		if err != nil {
			return err
		}

		state := v.ACME()
		var due time.Time
		if state.Matches(a.cfg.Directory, a.cfg.Domains) {
			due = state.DueAt().Time()
		}

		if left := due.Sub(a.cfg.Now()); left > 0 {
			_ = backoff.Sleep(term, min(left, maxSleep)) // the loop checks term
			continue
		}

		if err := a.requestCertificate(term, state); err != nil {
			return fmt.Errorf("could not get a certificate for %s from the external authority %s: %w",
				strings.Join(a.cfg.Domains, ", "), a.cfg.Directory, err)
		}
	}

	return nil
}

// requestCertificate makes one attempt and records its result. The start is recorded as well, so
// that interrupted attempts count.
func (a *Authority) requestCertificate(term context.Context, state fsm.ACME) error {
	if err := a.record(term, &command.RecordACME{RequestStarted: true}); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(term, attemptTimeout)
	defer cancel()

	cert, err := a.obtain(ctx, state)
	if err == nil {
		return a.record(term, &command.RecordACME{Certificate: cert})
	}

	failed := &command.RecordACME{Error: err.Error()}
	if e, ok := errors.AsType[*acme.Error](err); ok {
		if pause, limited := acme.RateLimit(e); limited {
			failed.NotBefore = table.At(a.cfg.Now().Add(pause))
		}
	}

	return errors.Join(err, a.record(term, failed))
}

func (a *Authority) record(ctx context.Context, cmd *command.RecordACME) error {
	cmd.Directory, cmd.Domains = a.cfg.Directory, a.cfg.Domains
	_, err := a.cfg.Cluster.Apply(ctx, "system:acme", cmd)
	return err
}

// account returns a client for the managers' account and registers the account if needed.
func (a *Authority) account(ctx context.Context, state fsm.ACME) (*acme.Client, error) {
	key, err := a.accountKey(state)
	if err != nil {
		return nil, err
	}

	if key == nil {
		if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			return nil, err
		}

		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return nil, err
		}

		if err := a.record(ctx, &command.RecordACME{
			Account: pki.Seal(a.cfg.Key, accountSealContext, der),
		}); err != nil {
			return nil, err
		}
	}

	c := a.client(key)
	account := &acme.Account{}
	if a.cfg.Email != "" {
		account.Contact = []string{"mailto:" + a.cfg.Email}
	}

	_, err = c.Register(ctx, account, acme.AcceptTOS)
	if err != nil && !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return nil, fmt.Errorf("registering the account: %w", err)
	}

	return c, nil
}

// accountSealContext binds the encrypted key of the account to its purpose.
const accountSealContext = "acme/account"

// accountKey decrypts the account's key. It returns nil if there is no account with this
// authority.
func (a *Authority) accountKey(state fsm.ACME) (crypto.Signer, error) {
	if state.Directory != a.cfg.Directory || len(state.Account) == 0 {
		return nil, nil
	}

	der, err := pki.Open(a.cfg.Key, accountSealContext, state.Account)
	if err != nil {
		return nil, fmt.Errorf("decrypting the key of the account: %w", err)
	}

	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fmt.Errorf("parsing the key of the account: %w", err)
	}

	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("the key of the account has the unsupported type %T", key)
	}

	return signer, nil
}

func (a *Authority) client(key crypto.Signer) *acme.Client {
	return &acme.Client{
		Key:          key,
		HTTPClient:   a.http,
		DirectoryURL: a.cfg.Directory,
		UserAgent:    "bcm",
		RetryBackoff: func(n int, _ *http.Request, resp *http.Response) time.Duration {
			status := 0
			if resp != nil {
				status = resp.StatusCode
			}

			switch {
			case status == http.StatusBadRequest && n <= maxNonceRetries:
				return time.Millisecond // the nonce had expired, and the response has a new one
			case n > maxRetries || status == http.StatusTooManyRequests:
				return 0 // don't retry
			}

			return retryPause
		},
	}
}
