package identity_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"bcm/api/identity"
	"bcm/fsm"
	"bcm/pki"
)

type object = map[string]any

// A real provider can't be made to send these answers, so this one imitates them.
func TestUnusualClaims(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}

	answers := map[string]object{}
	public := oidctest.PublicKey{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{public}}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if answer, ok := answers[r.URL.Path]; !ok {
			keys.ServeHTTP(w, r)
		} else if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()

	keys.SetIssuer(server.URL)
	answers["/.well-known/openid-configuration"] = object{
		"issuer": server.URL, "jwks_uri": server.URL + "/keys",
		"token_endpoint": server.URL + "/token", "userinfo_endpoint": server.URL + "/me",
	}

	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	in := func(d time.Duration) int64 { return time.Now().Add(d).Unix() }

	for name, c := range map[string]struct {
		token, info object
		claim, want string
	}{
		"the token comes first": {object{"groups": []string{"a"}}, object{"groups": []string{"b"}}, "", "ada [a]"},
		"gaps are filled":       {nil, object{"groups": "b"}, "", "ada [b]"},
		"a nested claim":        {object{"realm": object{"roles": []string{"c"}}}, nil, "realm.roles", "ada [c]"},
		"roles as keys":         {object{"groups": object{"ops": object{"1": "org"}}}, nil, "", "ada [ops]"},
		"another user":          {nil, object{"sub": "2", "groups": "b"}, "", "another user"},
		"too many groups": {
			object{"_claim_names": object{"groups": "src1"}, "_claim_sources": object{"src1": object{}}},
			nil, "", "too many groups",
		},
		"a slightly wrong clock": {object{"iat": in(4 * time.Minute)}, nil, "", "ada []"},
		"a clock that is ahead":  {object{"iat": in(time.Hour)}, nil, "", "this manager's clock shows"},
		"an expired token":       {object{"exp": in(-6 * time.Minute)}, nil, "", "this manager's clock shows"},
		"another login":          {object{"nonce": "other"}, nil, "", "no ID token for this login"},
		"another client":         {object{"aud": "other"}, nil, "", "audience"},
	} {
		claims := object{"iss": server.URL, "aud": "bcm", "sub": "1", "nonce": "n", "iat": in(0), "exp": in(time.Hour)}
		answers["/me"] = object{"sub": "1", "preferred_username": "ada"}
		maps.Copy(claims, c.token)
		maps.Copy(answers["/me"], c.info)

		text, err := json.Marshal(claims)
		if err != nil {
			t.Fatal(err)
		}

		signed := oidctest.SignIDToken(key, "k", oidc.RS256, string(text))
		answers["/token"] = object{"access_token": "a", "id_token": signed}
		settings := fsm.ProviderSettings{
			Issuer:      server.URL,
			ClientID:    "bcm",
			CA:          string(ca),
			GroupsClaim: c.claim,
		}
		o, err := identity.Discover(t.Context(), pki.Key{}, &fsm.Provider{ProviderSettings: settings})
		if err != nil {
			t.Fatal(err)
		}

		grant, err := o.Finish(t.Context(), identity.Attempt{Nonce: "n"}, "code")
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(grant.Person.Name, " ", grant.Person.GroupNames())
		}

		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
