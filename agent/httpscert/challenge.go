package httpscert

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/acme"

	"bcm/fsm"
)

// tokenTimeout is how long a manager waits for a token that it doesn't know yet, as it may lag
// behind the leader.
const tokenTimeout = 5 * time.Second

// ChallengeCertificate returns the certificate for a tls-alpn-01 challenge: the authority connects
// to the HTTPS port to check that a domain leads to the managers. It returns nil for all other
// connections and for domains without an open challenge.
func (a *Authority) ChallengeCertificate(hello *tls.ClientHelloInfo) *tls.Certificate {
	if a.cfg.Challenge != TLSALPN01 || !slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
		return nil
	}

	domain := strings.ToLower(hello.ServerName)
	state, token := a.awaitToken(hello.Context(), func(state fsm.ACME) string { return state.Tokens[domain] })
	if token == "" {
		return nil
	}

	key, err := a.accountKey(state)
	if err != nil || key == nil {
		a.cfg.Log.Warn("could not respond to the external authority", "domain", domain, "error", err)
		return nil
	}

	cert, err := a.client(key).TLSALPN01ChallengeCert(token, domain)
	if err != nil {
		a.cfg.Log.Warn("could not respond to the external authority", "domain", domain, "error", err)
		return nil
	}

	return &cert
}

// awaitToken waits for a token that find accepts.
func (a *Authority) awaitToken(ctx context.Context, find func(fsm.ACME) string) (fsm.ACME, string) {
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	for {
		v, err := a.cfg.Cluster.View(ctx, fsm.Local())
		if err != nil {
			return fsm.ACME{}, ""
		}

		state := v.ACME()
		token := find(state)
		if token != "" && state.Directory == a.cfg.Directory {
			return state, token
		}

		select {
		case <-v.Stale():
		case <-ctx.Done():
			return fsm.ACME{}, ""
		}
	}
}

// Handler answers http-01 challenges on port 80 and redirects all other requests to HTTPS.
func (a *Authority) Handler() http.Handler {
	const at = "/.well-known/acme-challenge/"
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+at+"{token}", func(w http.ResponseWriter, r *http.Request) {
		wanted := r.PathValue("token")
		state, token := a.awaitToken(r.Context(), func(state fsm.ACME) string {
			for _, token := range state.Tokens {
				if token == wanted {
					return token
				}
			}

			return ""
		})

		key, err := a.accountKey(state)
		if token == "" || err != nil || key == nil {
			http.NotFound(w, r)
			return
		}

		answer, err := a.client(key).HTTP01ChallengeResponse(token)
		if err != nil {
			http.Error(w, "no answer", http.StatusInternalServerError)
			return
		}

		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = io.WriteString(w, answer)
	})

	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		host := r.Host
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}

		readOnly := r.Method == http.MethodGet || r.Method == http.MethodHead
		if !readOnly || !slices.Contains(a.cfg.Domains, strings.ToLower(host)) {
			http.Error(w, "use HTTPS", http.StatusBadRequest)
			return
		}

		//nolint:gosec // only to a configured domain, on its default port
		http.Redirect(w, r, "https://"+host+r.URL.RequestURI(), http.StatusMovedPermanently)
	})

	return mux
}
