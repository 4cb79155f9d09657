package agentclient

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/internal/admission"
	"bcm/internal/backoff"
	"bcm/internal/dial"
	"bcm/pki"
)

// Timeouts and pauses of Join.
const (
	joinTimeout    = 20 * time.Second
	firstJoinPause = 500 * time.Millisecond // pause after the first failed round
	maxJoinPause   = 15 * time.Second
)

// Admission is the result of a successful join.
type Admission struct {
	Node        string
	Cluster     string
	Certificate []byte // of the node, PEM
	CA          []byte // of the cluster, PEM
	Managers    []ManagerAddress
	GossipKey   []byte
	ClusterKey  []byte // for managers only: encrypts secrets in the state
}

// ManagerAddress is a manager in the answer to a join, with its addresses as host:port.
type ManagerAddress struct {
	ID     string `json:"id"`
	API    string `json:"api"`
	Member string `json:"member"`
	Gossip string `json:"gossip"`
}

// Peers returns the managers in the form that [New] takes.
func (a Admission) Peers() []fsm.Peer {
	var peers []fsm.Peer
	for _, m := range a.Managers {
		if m.Member != "" {
			peers = append(peers, fsm.Peer{ID: m.ID, Address: m.Member})
		}
	}

	return peers
}

// ErrInvalidJoinArgument is wrapped by errors about invalid join arguments.
var ErrInvalidJoinArgument = errors.New("cannot join with that")

// SplitJoin separates a join token from manager addresses, in any order. It accepts at most one
// token; token is nil if there is none. Errors wrap [ErrInvalidJoinArgument] and never contain a
// token.
func SplitJoin(words []string) (token *pki.Token, addresses []string, err error) {
	for _, arg := range words {
		arg = strings.TrimSpace(arg)
		switch {
		case arg == "":
		case strings.HasPrefix(arg, pki.TokenPrefix):
			if token != nil {
				return nil, nil, fmt.Errorf("%w: more than one join token", ErrInvalidJoinArgument)
			}

			t, err := pki.ParseToken(arg)
			if err != nil {
				return nil, nil, fmt.Errorf("%w: %w", ErrInvalidJoinArgument, err)
			}

			token = &t
		default:
			address, err := joinAddress(arg)
			if err != nil {
				return nil, nil, err
			}
			addresses = append(addresses, address)
		}
	}

	return token, addresses, nil
}

// joinAddress parses HOST, HOST:PORT or https://HOST:PORT.
func joinAddress(arg string) (string, error) {
	arg = strings.TrimSuffix(strings.TrimPrefix(arg, "https://"), "/")
	host, port, err := net.SplitHostPort(arg)
	if err == nil && host != "" && !strings.ContainsAny(arg, "/@ ") {
		n, err := strconv.ParseUint(port, 10, 16)
		if err == nil && n > 0 {
			return arg, nil
		}
	}

	bare := strings.Trim(arg, "[]")
	ip := net.ParseIP(bare)
	invalidName := ip == nil && strings.ContainsAny(bare, ":/@ ")
	if bare == "" || invalidName {
		return "", fmt.Errorf("%w: %q is neither a join token nor an address such as host:7443",
			ErrInvalidJoinArgument, arg)
	}

	return net.JoinHostPort(bare, "7443"), nil
}

// Join asks managers to admit the node. It tries the addresses (host:port of the HTTPS API) in
// rounds until a manager admits the node, all refuse the token for good, or ctx ends. If
// refused is not nil, it is called after each failed round.
//
// Repeating a join with the same key is safe: the node is admitted once. Join sends nothing to
// managers of another cluster than the token's.
func Join(
	ctx context.Context,
	token pki.Token,
	addresses []string,
	csr []byte,
	node fsm.NewNode,
	refused func(error),
) (Admission, error) {
	pauses := backoff.New(firstJoinPause, maxJoinPause)
	for {
		var errs []error
		seen := make(map[string]bool)
		final, answered := len(addresses) > 0, false
		for _, address := range addresses {
			a, err := joinAt(ctx, token, address, csr, node)
			if err == nil {
				return a, nil
			}

			if !seen[err.Error()] { // all managers refuse a token with the same words
				seen[err.Error()] = true
				errs = append(errs, fmt.Errorf("manager at %s: %w", address, err))
			}

			final = final && isPermanent(err)
			answered = answered || fsm.CodeOf(err) == fsm.Unauthorized || fsm.CodeOf(err) == fsm.Conflict
		}

		err := errors.Join(errs...)
		if len(addresses) == 0 {
			err = fmt.Errorf("%w: no address of a manager", ErrInvalidJoinArgument)
		}
		if final || answered && token.Lasting || len(addresses) == 0 { // files that stay may name dead managers
			return Admission{}, err
		}
		if refused != nil {
			refused(err)
		}

		pause := pauses.Next()
		if backoff.Sleep(ctx, cmp.Or(admission.WaitAfter(err), pause/2+rand.N(pause))) != nil {
			return Admission{}, errors.Join(ctx.Err(), err)
		}
	}
}

// isPermanent reports whether the error is permanent, so that a retry at that manager is useless.
func isPermanent(err error) bool {
	if errors.Is(err, pki.ErrPin) || errors.Is(err, pki.ErrSecret) {
		return true
	}

	e := new(fsm.Error)
	if !errors.As(err, &e) {
		return false
	}

	switch e.Code {
	case fsm.Unavailable, fsm.NoRoom, fsm.OutcomeUnknown, fsm.Exhausted, fsm.Internal:
		return false
	}

	return true
}

// joinRequest is the body of POST /v1/join.
type joinRequest struct {
	Token string   `json:"token"`
	CSR   string   `json:"csr"`
	Node  joinNode `json:"node"`
}

type joinNode struct {
	ID          string            `json:"id"`
	Name        string            `json:"name"`
	Roles       []string          `json:"roles"`
	Site        string            `json:"site,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Addresses   joinAddresses     `json:"addresses"`
	Version     string            `json:"version"`
	Understands int               `json:"understands"`
	Slots       int               `json:"slots,omitempty"`
	Removable   bool              `json:"removable,omitempty"`
	Clock       time.Time         `json:"clock"`
}

type joinAddresses struct {
	API     string `json:"api,omitempty"`
	Member  string `json:"member,omitempty"`
	Gossip  string `json:"gossip,omitempty"`
	Storage string `json:"storage,omitempty"`
	Metrics string `json:"metrics,omitempty"`
	Sesam   string `json:"sesam,omitempty"`
}

type joinAnswer struct {
	Node        string           `json:"node"`
	Cluster     string           `json:"cluster"`
	Certificate string           `json:"certificate"`
	CA          string           `json:"ca"`
	Managers    []ManagerAddress `json:"managers"`
	GossipKey   []byte           `json:"gossip_key"`
	ClusterKey  []byte           `json:"cluster_key"`
}

// joinAt sends the join request to one manager.
func joinAt(ctx context.Context, token pki.Token, address string, csr []byte, n fsm.NewNode) (Admission, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()

	body, err := json.Marshal(joinRequest{
		Token: token.String(),
		CSR:   string(csr),
		Node: joinNode{
			ID:          n.ID,
			Name:        n.Name,
			Roles:       n.Roles,
			Site:        n.Site,
			Labels:      n.Labels,
			Addresses:   joinAddresses(n.Addresses),
			Version:     n.Version,
			Understands: n.Understands,
			Slots:       n.Slots,
			Removable:   n.Removable,
			Clock:       time.Now().UTC(),
		},
	})
	if err != nil {
		return Admission{}, err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+"/v1/join", bytes.NewReader(body))
	if err != nil {
		return Admission{}, err
	}

	req.Header.Set("Content-Type", "application/json")
	trust := token.ClientTLS()
	trust.NextProtos = []string{"http/1.1", admission.Joining} // HTTP/2 has no advantage for a single request
	hc := &http.Client{
		Transport: &http.Transport{DialContext: dial.Context, TLSClientConfig: trust, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error {
			return http.ErrUseLastResponse // never send the token to another address
		},
	}

	resp, err := hc.Do(req)
	if err != nil {
		return Admission{}, admission.Explain(err)
	}
	defer resp.Body.Close()

	response, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return Admission{}, err
	}
	if resp.StatusCode >= 300 {
		return Admission{}, joinRefusal(resp, response)
	}

	return decodeAdmission(response, token)
}

// joinRefusal returns the error of an error response.
func joinRefusal(resp *http.Response, response []byte) error {
	var p struct {
		Code   fsm.Code         `json:"code"`
		Detail string           `json:"detail"`
		Errors []fsm.FieldError `json:"errors"`
	}

	err := json.Unmarshal(response, &p)
	if err != nil || p.Code == "" {
		return fmt.Errorf("answered %s", resp.Status)
	}

	return &fsm.Error{
		Code:    p.Code,
		Message: p.Detail,
		Fields:  p.Errors,
	}
}

// decodeAdmission decodes a manager's answer. It returns an error if the CA in it is not the one
// that the token pins.
func decodeAdmission(response []byte, token pki.Token) (Admission, error) {
	var a joinAnswer
	if err := json.Unmarshal(response, &a); err != nil {
		return Admission{}, fmt.Errorf("an answer that cannot be read: %w", err)
	}

	actual, err := pki.Pin([]byte(a.CA))
	if err != nil {
		return Admission{}, err
	}
	if !token.Lasting && actual != token.Pin {
		return Admission{}, fmt.Errorf("%w: the answer has another one", pki.ErrPin)
	}

	return Admission{
		Node:        a.Node,
		Cluster:     a.Cluster,
		Certificate: []byte(a.Certificate),
		CA:          []byte(a.CA),
		Managers:    a.Managers,
		GossipKey:   a.GossipKey,
		ClusterKey:  a.ClusterKey,
	}, nil
}
