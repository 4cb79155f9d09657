package world

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"bcm/pki"
)

// Provider imitates a provider of OpenID Connect on the router; a real one would not share the world's clock.
// Its codes are a user's name and the nonce, with a dot between them. All users are in the group "staff".
type Provider struct {
	URL, CA string

	key  *rsa.PrivateKey
	left sync.Map // names of users
}

// StartProvider starts the only provider of a world.
func StartProvider() (*Provider, error) {
	const host, port = "10.0.0.1", ":9443"

	key, failure := rsa.GenerateKey(rand.Reader, 2048)
	ca, err := pki.NewCA("provider", time.Now())
	if err = errors.Join(err, failure); err != nil {
		return nil, err
	}

	pair, err := ca.NewPair([]string{host}, time.Now(), 5*365*24*time.Hour)
	if err != nil {
		return nil, err
	}

	certificate, failure := tls.X509KeyPair(pair.CertPEM, pair.KeyPEM())
	listener, err := tls.Listen("tcp", host+port, &tls.Config{Certificates: []tls.Certificate{certificate}})
	if err = errors.Join(err, failure); err != nil {
		return nil, err
	}

	p := &Provider{URL: "https://" + host + port, CA: string(ca.CertPEM()), key: key}
	public := oidctest.PublicKey{PublicKey: key.Public(), KeyID: "key", Algorithm: oidc.RS256}
	discovery := &oidctest.Server{PublicKeys: []oidctest.PublicKey{public}}
	discovery.SetIssuer(p.URL)

	routes := http.NewServeMux()
	routes.Handle("/", discovery)
	routes.HandleFunc("POST /token", p.serveToken)
	go func() { panic(http.Serve(listener, routes)) }()

	return p, nil
}

// Dismiss makes a user leave the company.
func (p *Provider) Dismiss(name string) { p.left.Store(name, true) }

func (p *Provider) serveToken(w http.ResponseWriter, r *http.Request) {
	name, nonce, _ := strings.Cut(r.FormValue("code")+r.FormValue("refresh_token"), ".")
	claims := fmt.Sprintf(`{"iss":%q,"aud":"bcm","sub":%q,"preferred_username":%[2]q,"groups":["staff"],`+
		`"nonce":%q,"iat":%d,"exp":%[4]d}`, p.URL, name, nonce, time.Now().Unix())
	answer := map[string]string{
		"access_token":  name,
		"refresh_token": name,
		"id_token":      oidctest.SignIDToken(p.key, "key", oidc.RS256, claims),
	}

	w.Header().Set("Content-Type", "application/json")
	if _, left := p.left.Load(name); left {
		w.WriteHeader(http.StatusBadRequest)
		answer = map[string]string{"error": "invalid_grant"}
	}

	_ = json.NewEncoder(w).Encode(answer) // a fault may have cut the connection
}
