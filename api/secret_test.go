package api_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
)

// A user who may change an address must not get the stored secret that way.
func TestStoredSecretGoesToNoNewAddress(t *testing.T) {
	const (
		credential = "/v1/credentials/ldap"
		provider   = "/v1/providers/corp"
		server     = "/v1/nodes/sesam-1"
		mail       = "/v1/mail-server?untested=true"
	)

	type request struct {
		method, path, body string
		isRefused          bool
	}

	otherCertificate := `"fingerprint":"` + strings.Repeat("ab", 32) + `"`
	for name, requests := range map[string][]request{
		"a credential": {
			{"PATCH", credential, `{"url":"ldaps://other"}`, true},
			{"PATCH", credential, `{"url":"ldap://ldap-1"}`, true},
			{"PATCH", credential, `{"rank":3}`, false},
			{"PATCH", credential, `{"url":"ldaps://other","secret":"again"}`, false},
		},
		"a provider's further servers": {
			{"PATCH", provider, `{"urls":["ldaps://other"]}`, true},
			{"POST", "/v1/providers", `{"name":"second","credential":"ldap","urls":["ldaps://other"]}`, true},
			{"PATCH", provider, `{"urls":["ldaps://ldap-2","ldaps://ldap-1"]}`, false},
			{"PATCH", provider, `{"urls":["ldaps://other"],"secret":"again"}`, false},
		},
		"another server": {
			{"PATCH", server, `{"address":"https://other:11401",` + otherCertificate + `}`, true},
			{"PATCH", server, `{"address":"https://other:11401","password":"again",` + otherCertificate + `}`, false},
		},
		"another server in two steps": {
			{"PATCH", server, `{"address":"https://other:11401"}`, false}, // it must show the same certificate
			{"PATCH", server, `{` + otherCertificate + `}`, true},
			{"PATCH", server, `{"password":"again",` + otherCertificate + `}`, false},
		},
		"a new certificate at the same address": {{"PATCH", server, `{` + otherCertificate + `}`, false}},
		"the mail server": {
			{"PUT", mail, `{"address":"mail:587","user":"bcm","password":"first","from":"a@b.test"}`, false},
			{"PUT", mail, `{"address":"other:587","user":"bcm","from":"a@b.test"}`, true},
			{"PUT", mail, `{"address":"mail:587","user":"bcm","from":"c@b.test"}`, false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.Golden(t)
			env.Want(t, 201, "POST", "/v1/credentials",
				`{"name":"ldap","type":"LDAP","url":"ldaps://ldap-1","secret":"first"}`)
			env.Want(t, 201, "POST", "/v1/providers", `{"name":"corp","credential":"ldap","urls":["ldaps://ldap-2"]}`)

			for _, q := range requests {
				rec := env.Ask(t, q.method, q.path, q.body)
				isRefused := strings.Contains(rec.Body.String(), "must be entered again")
				if isRefused != q.isRefused || isRefused != (rec.Code >= 400) {
					t.Errorf("%s: got %d %s, want a refusal: %v", q.body, rec.Code, rec.Body, q.isRefused)
				}
			}
		})
	}
}
