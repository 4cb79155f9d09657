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
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/process"
)

// Etcd is a cluster of three members. Its clients use TLS and a token, like those of bcm.
type Etcd struct {
	dir       string
	tlsConfig *tls.Config
	client    *http.Client
	token     string
	members   []*exec.Cmd
	hosts     []string // of the members, in the same order
}

// StartEtcd starts a cluster and waits until it accepts authenticated writes.
func StartEtcd(ctx context.Context, binary string) (*Etcd, error) {
	dir, err := os.MkdirTemp("", "bcmbench-etcd-")
	if err != nil {
		return nil, err
	}

	e := &Etcd{
		dir: dir,
		tlsConfig: &tls.Config{
			RootCAs:    x509.NewCertPool(),
			MinVersion: tls.VersionTLS13,
			NextProtos: []string{"http/1.1"},
		},
	}

	e.client = &http.Client{Timeout: process.CallTimeout, Transport: &http.Transport{TLSClientConfig: e.tlsConfig}}
	if err = e.start(ctx, binary); err == nil {
		err = e.authorize(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.Stop())
	}

	return e, nil
}

// start starts the members and waits for a leader.
func (e *Etcd) start(ctx context.Context, binary string) error {
	var peers, cluster []string
	for i := range 3 {
		host, err := process.ReserveAddress(ctx)
		if err != nil {
			return err
		}

		peer, err := process.ReserveAddress(ctx)
		if err != nil {
			return err
		}

		e.hosts, peers = append(e.hosts, host), append(peers, "http://"+peer)
		cluster = append(cluster, fmt.Sprintf("member-%d=%s", i, peers[i]))
	}

	for i, host := range e.hosts {
		name := fmt.Sprintf("member-%d", i)
		cmd := exec.CommandContext(ctx, binary, "--name", name, "--data-dir", filepath.Join(e.dir, name), "--auto-tls",
			"--listen-client-urls", "https://"+host, "--advertise-client-urls", "https://"+host,
			"--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
			"--initial-cluster", strings.Join(cluster, ","), "--auth-token-ttl", "3600", "--log-level", "panic")

		cmd.Stderr = os.Stderr
		if err := cmd.Start(); err != nil {
			return err
		}

		e.members = append(e.members, cmd)
	}

	ctx, cancel := context.WithTimeout(ctx, process.StartTimeout)
	defer cancel()

	for {
		err := e.loadCertificates()
		if err == nil {
			_, _, err = e.Address(ctx, false)
		}
		if err == nil {
			return nil
		}

		for _, m := range e.members {
			if !(&process.Process{PID: m.Process.Pid}).Alive() {
				return fmt.Errorf("%s ended unexpectedly: %w", binary, err)
			}
		}

		if backoff.Sleep(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("etcd has no leader: %w", err)
		}
	}
}

// loadCertificates loads the self-signed certificates of the members.
func (e *Etcd) loadCertificates() error {
	for i := range e.hosts {
		pem, err := os.ReadFile(filepath.Join(e.dir, fmt.Sprintf("member-%d", i), "fixtures", "client", "cert.pem"))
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
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+path, strings.NewReader(in))
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", e.token)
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

// Address implements [load.System].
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

// CPU implements [load.System].
func (e *Etcd) CPU() (sum time.Duration, err error) {
	for _, m := range e.members {
		one, err := (&process.Process{PID: m.Process.Pid}).CPU()
		if err != nil {
			return 0, err
		}
		sum += one
	}

	return sum, nil
}

// Put returns a request that writes 200 bytes.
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
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "load-%d", client%load.Objects))
}

func (e *Etcd) request(operation, body string) string {
	return fmt.Sprintf(
		"POST /v3/kv/%s HTTP/1.1\r\nHost: bench\r\nAuthorization: %s\r\n"+
			"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		operation, e.token, len(body), body)
}

// Stop stops the members, if there are any, regardless of their exit status.
func (e *Etcd) Stop() error {
	if e == nil {
		return nil
	}

	for _, m := range e.members {
		_ = m.Process.Signal(syscall.SIGTERM)
	}

	for _, m := range e.members {
		late := time.AfterFunc(process.StopTimeout, func() { _ = m.Process.Kill() })
		_ = m.Wait()
		late.Stop()
	}

	return os.RemoveAll(e.dir)
}
