package proxy

import (
	"crypto/tls"
	"net/http"
	"testing"

	"bcm/api/apitest"
	"bcm/fsm/command"
)

func TestUpgradedConnections(t *testing.T) {
	env, _ := newTestEnv(t, apitest.Echo)
	front, client := env.serve(t)
	open := func(path string) *apitest.Socket {
		return apitest.OpenSocket(t, front.Listener.Addr().String(),
			client.Transport.(*http.Transport).TLSClientConfig, path+"/ws", "")
	}

	ofClient, ofUser := open(paths[0]), open(paths[1])
	for _, s := range []*apitest.Socket{ofClient, ofUser} {
		s.AssertEchoes(t, "one")
		s.AssertEchoes(t, "two")
	}

	env.update(t, &command.UpdateServer{PassThrough: new(false)})
	ofClient.AssertClosed(t, "passthrough is turned off")
	ofUser.AssertEchoes(t, "a user doesn't need passthrough")
	close(env.closed)
	ofUser.AssertClosed(t, "the manager shuts down")
}

func TestConnectionsByNameEndWithTheServer(t *testing.T) {
	env, _ := newTestEnv(t, apitest.Echo)
	env.update(t, &command.UpdateServer{SNI: new("sesam-1.example.org")})
	_, shared := env.open(t)
	s := apitest.OpenSocket(t, shared,
		&tls.Config{InsecureSkipVerify: true, ServerName: "sesam-1.example.org"}, "/ws",
		"") //nolint:gosec // a test's own server
	s.AssertEchoes(t, "at first")
	env.Must(t, "user:admin", &command.RemoveNode{ID: "v1"})
	s.AssertClosed(t, "the server is removed")
}
