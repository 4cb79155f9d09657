package dev

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"bcm/api/client"
)

// apiClient is a client with the few API calls that "bcm dev" needs.
type apiClient struct {
	*client.Grid
	ca          []byte
	managerURLs []string
	token       string
}

func newClient(caFile, token string, base ...string) (*apiClient, error) {
	pem, err := os.ReadFile(caFile)
	if err != nil {
		return nil, err
	}

	a := &apiClient{ca: pem}
	return a, a.configureClient(token, base)
}

// configureClient changes the managers and the token to use.
func (a *apiClient) configureClient(token string, base []string) error {
	if a.Grid != nil && token == a.token && slices.Equal(base, a.managerURLs) {
		return nil
	}

	managers, err := client.New(client.Config{
		Addresses: base,
		Token:     token,
		CA:        a.ca,
		Timeout:   time.Minute, // for the first join token, a manager hashes its program
	})
	if err != nil {
		return err
	}
	if a.Grid != nil {
		a.Close()
	}

	a.Grid = managers
	a.token = token
	a.managerURLs = base

	return nil
}

// login returns an API token without expiry.
func (a *apiClient) login(ctx context.Context, name, password string) (string, error) {
	var session, token struct{ Token string }
	err := a.Ask(ctx, http.MethodPost, "/v1/login", map[string]any{"name": name, "password": password}, &session)
	if err != nil {
		return "", err
	}
	if err := a.configureClient(session.Token, a.managerURLs); err != nil {
		return "", err
	}
	if err := a.Ask(ctx, http.MethodPost, "/v1/api-tokens", map[string]any{"name": "bcm dev"}, &token); err != nil {
		return "", err
	}

	return token.Token, a.configureClient(token.Token, a.managerURLs)
}

func (a *apiClient) joinToken(ctx context.Context, role string, uses int) (string, error) {
	var out struct{ Token string }
	err := a.Ask(ctx, http.MethodPost, "/v1/join-tokens",
		map[string]any{"roles": []string{role}, "ttl": "1h", "uses": uses}, &out)
	return out.Token, err
}

// checkHealth returns an error that describes what the grid still lacks.
func (a *apiClient) checkHealth(ctx context.Context, voters, nodes int) error {
	var cluster struct {
		Leader  string
		Members []struct{ Voter, Healthy bool }
	}
	if err := a.Ask(ctx, http.MethodGet, "/v1/cluster", nil, &cluster); err != nil {
		return err
	}

	voting := 0
	for _, m := range cluster.Members {
		if m.Voter && m.Healthy {
			voting++
		}
	}

	var list struct{ Total int }
	if err := a.Ask(ctx, http.MethodGet, "/v1/nodes?status=online&limit=1", nil, &list); err != nil {
		return err
	}
	if cluster.Leader == "" || voting < voters || list.Total < nodes {
		return fmt.Errorf("leader %q, %d of %d managers vote, %d of %d nodes are online",
			cluster.Leader, voting, voters, list.Total, nodes)
	}

	return nil
}
