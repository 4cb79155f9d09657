package providers

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"bcm/internal/test/testenv"
)

// LemonLDAP is a running portal of LemonLDAP::NG. Its client bcm has the secret [Password].
type LemonLDAP struct{ *Server }

// StartLemonLDAP starts a portal for the users of a directory.
func StartLemonLDAP(t testing.TB, d *OpenLDAP, redirect string) *LemonLDAP {
	t.Helper()

	s, address := newServer(t, "127.0.0.1"), testenv.ReserveAddress(t)
	pair, err := tls.LoadX509KeyPair(s.path("cert.pem"), s.path("key.pem"))
	check(t, err)

	front := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address}))
	front.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	front.StartTLS()
	t.Cleanup(front.Close)
	s.URL = front.URL

	config, err := json.Marshal(lemonConfig(s, d, redirect))
	check(t, err)
	s.write("lmConf-1.json", string(config))
	s.write("portal.ini", "[all]\nlogLevel = info\nlogger = Lemonldap::NG::Common::Logger::Std\n"+
		"[configuration]\ntype = File\ndirName = "+s.dir+"\n"+
		"[portal]\ntemplateDir = /usr/share/lemonldap-ng/portal/templates\nstaticPrefix = /static\nlanguages = en\n")
	s.start(address, "env", "LLNG_DEFAULTCONFFILE="+s.path("portal.ini"), program(t, "plackup"), "--listen", address,
		"-E", "deployment", "-MLemonldap::NG::Portal", "-e", "Lemonldap::NG::Portal->run({})")

	return &LemonLDAP{s}
}

func lemonConfig(s *Server, d *OpenLDAP, redirect string) Claims {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(s.t, err)

	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	files, client := Claims{"Directory": s.dir, "LockDirectory": s.dir}, Claims{}
	for name, value := range (Claims{
		"ClientID": "bcm", "ClientSecret": Password, "RedirectUris": redirect, "IDTokenSignAlg": "RS256",
		"BypassConsent": 1, "RefreshToken": 1, "AllowOffline": 1,
	}) {
		client["oidcRPMetaDataOptions"+name] = value
	}

	return Claims{
		"cfgNum": 1, "cfgDate": 1, "portal": s.URL + "/", "domain": "127.0.0.1", "key": Password, "requireToken": 0,
		"authentication": "LDAP", "userDB": "Same", "passwordDB": "Null", "whatToTrace": "uid",
		"locationRules": Claims{},
		"ldapServer":    d.PlainURL, "ldapBase": People, "ldapGroupBase": Groups,
		"managerDn": Reader, "managerPassword": Password, "localSessionStorage": "Cache::NullCache",
		"globalStorage": "Apache::Session::File", "globalStorageOptions": files,
		"persistentStorage": "Apache::Session::File", "persistentStorageOptions": files,

		"issuerDBOpenIDConnectActivation":  1,
		"oidcServiceMetaDataIssuer":        s.URL,
		"oidcServicePrivateKeySig":         encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)),
		"oidcServicePublicKeySig":          encode("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&key.PublicKey)),
		"oidcRPMetaDataOptions":            Claims{"bcm": client},
		"oidcRPMetaDataExportedVars":       Claims{"bcm": Claims{"preferred_username": "uid", "groups": "groups"}},
		"oidcRPMetaDataOptionsExtraClaims": Claims{"bcm": Claims{"groups": "groups"}},
	}
}

// LogIn is like [OIDC.LogIn].
func (l *LemonLDAP) LogIn(address, name string) string {
	l.t.Helper()
	return l.browse(address, url.Values{"user": {name}, "password": {Password}})
}
