package rival

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bcm/internal/test/bcmbench/process"
)

// Etcd is a cluster of three members.
type Etcd struct {
	dir       string
	scheme    string
	tlsConfig *tls.Config // nil for a plain cluster
	client    *http.Client
	token     string
	members   []*process.Process
	hosts     []string // of the members, in the same order
}

// StartEtcd starts a cluster with its data in dir, and waits until it accepts writes. The clients
// of a secure cluster use TLS and a token, like those of bcm; those of a plain one use neither.
func StartEtcd(ctx context.Context, binary, dir string, secure bool) (*Etcd, error) {
	e := &Etcd{dir: dir, scheme: "http://"}
	if secure {
		e.scheme = "https://"
		e.tlsConfig = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	}

	e.client = &http.Client{Timeout: process.CallTimeout, Transport: &http.Transport{TLSClientConfig: e.tlsConfig}}
	err := e.start(ctx, binary, secure)
	if err == nil && secure {
		err = e.authorize(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.Stop())
	}

	return e, nil
}

// start starts the members and waits for a leader.
func (e *Etcd) start(ctx context.Context, binary string, secure bool) error {
	var peers, cluster []string
	for i := range 3 {
		host, hostErr := process.ReserveAddress(ctx)
		peer, peerErr := process.ReserveAddress(ctx)
		if err := errors.Join(hostErr, peerErr); err != nil {
			return err
		}

		e.hosts, peers = append(e.hosts, host), append(peers, "http://"+peer)
		cluster = append(cluster, fmt.Sprintf("member-%d=%s", i, peers[i]))
	}

	for i, host := range e.hosts {
		name := fmt.Sprintf("member-%d", i)
		dir := filepath.Join(e.dir, name)
		member, err := process.Launch(dir, binary, "--name", name, "--data-dir", filepath.Join(dir, "data"),
			fmt.Sprint("--auto-tls=", secure), "--auth-token-ttl", "3600", "--log-level", "fatal",
			"--listen-client-urls", e.scheme+host, "--advertise-client-urls", e.scheme+host,
			"--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
			"--initial-cluster", strings.Join(cluster, ","))
		if err != nil {
			return err
		}

		e.members = append(e.members, member)
	}

	if secure {
		if err := e.members[0].AwaitReady(ctx, e.loadCertificates); err != nil {
			return err
		}
	}

	return e.members[0].AwaitReady(ctx, func() error {
		_, _, err := e.Address(ctx, false)
		return err
	})
}

// loadCertificates loads the self-signed certificates of the members.
func (e *Etcd) loadCertificates() error {
	for i, m := range e.members {
		pem, err := os.ReadFile(filepath.Join(m.Dir, "data", "fixtures", "client", "cert.pem"))
		if err != nil {
			return err
		}
		if !e.tlsConfig.RootCAs.AppendCertsFromPEM(pem) {
			return fmt.Errorf("member %d has no certificate yet", i)
		}
	}

	return nil
}

// authorize enables authentication and gets a token.
func (e *Etcd) authorize(ctx context.Context) error {
	for _, step := range [][2]string{
		{"user/add", `{"name":"root","password":"bench"}`}, {"role/add", `{"name":"root"}`},
		{"user/grant", `{"user":"root","role":"root"}`}, {"enable", `{}`},
	} {
		if err := e.call(ctx, e.hosts[0], "/v3/auth/"+step[0], step[1], nil); err != nil {
			return err
		}
	}

	var got struct{ Token string }
	err := e.call(ctx, e.hosts[0], "/v3/auth/authenticate", `{"name":"root","password":"bench"}`, &got)
	e.token = got.Token

	return err
}

// call sends a request to one member and decodes the response unless out is nil.
func (e *Etcd) call(ctx context.Context, host, path, in string, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.scheme+host+path, strings.NewReader(in))
	if err != nil {
		return err
	}

	if e.token != "" {
		req.Header.Set("Authorization", e.token)
	}

	resp, err := e.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("etcd: %s: %s: %s", path, resp.Status, text)
	}
	if err != nil || out == nil {
		return err
	}

	return json.Unmarshal(text, out)
}

// Address returns the address of the leader or, if follower is set, of another member.
func (e *Etcd) Address(ctx context.Context, follower bool) (string, *tls.Config, error) {
	for _, host := range e.hosts {
		var status struct {
			Header struct {
				Member string `json:"member_id"`
			}
			Leader string
		}
		if err := e.call(ctx, host, "/v3/maintenance/status", "{}", &status); err != nil {
			return "", nil, err
		}

		hasLeader := status.Leader != "" && status.Leader != "0"
		isFollower := status.Leader != status.Header.Member
		if hasLeader && isFollower == follower {
			return host, e.tlsConfig, nil
		}
	}

	return "", nil, errors.New("etcd has no leader")
}

// CPU returns the CPU time of all members.
func (e *Etcd) CPU() (time.Duration, error) { return process.CPU(e.members...) }

// Put returns a request that writes 200 bytes to the key of a client.
func (e *Etcd) Put(client, _ int) string {
	return e.request("put", fmt.Sprintf(`{"key":%q,"value":%q}`,
		etcdKey(client), base64.StdEncoding.EncodeToString(make([]byte, 200))))
}

// Get returns a linearizable read of the value that [Etcd.Put] writes.
func (e *Etcd) Get(client, _ int) string {
	return e.request("range", fmt.Sprintf(`{"key":%q}`, etcdKey(client)))
}

// GetLocal returns a read that the contacted member answers from its own state.
func (e *Etcd) GetLocal(client, _ int) string {
	return e.request("range", fmt.Sprintf(`{"key":%q,"serializable":true}`, etcdKey(client)))
}

func etcdKey(client int) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "load-%d", client))
}

func (e *Etcd) request(operation, body string) string {
	var authorization string
	if e.token != "" {
		authorization = "Authorization: " + e.token + "\r\n"
	}

	return fmt.Sprintf(
		"POST /v3/kv/%s HTTP/1.1\r\nHost: bench\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		operation, authorization, len(body), body)
}

// Stop kills the members. A leader that is asked to stop waits for a successor.
func (e *Etcd) Stop() (err error) {
	for _, m := range e.members {
		err = errors.Join(err, m.Kill(context.Background()))
	}

	return err
}
