package daemon

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/httpscert"
	"bcm/api/clusterapi"
	"bcm/api/rest"
	"bcm/cluster"
	"bcm/cluster/plan"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
)

// httpsPort has what a manager's HTTPS port needs: its certificates and the ACME client.
type httpsPort struct {
	certificates      *httpscert.Selector
	acme              *httpscert.Authority // nil without ACME
	challengeListener net.Listener         // for http-01; otherwise nil
}

// openHTTPSPort loads the HTTPS certificate that was issued or imported for this manager, and
// opens the port for http-01.
func (m *manager) openHTTPSPort(ctx context.Context, port string) (err error) {
	m.https.certificates, err = httpscert.Open(httpscert.Config{
		Dir:            filepath.Join(m.cfg.DataDir, "https"),
		DialAddress:    port,
		AdvertisedHost: service.AdvertisedHost(m.endpoints.API.Advertise),
	})

	if err != nil {
		m.log.Error(
			"the HTTPS certificate can't be read; using the manager's own certificate; "+
				"replace it with: bcm cert issue or bcm cert import",
			"error", err)
	}

	c := m.cfg.HTTPS.ACME
	if c.Listen == "" {
		return nil
	}

	var l net.ListenConfig
	if m.https.challengeListener, err = l.Listen(ctx, "tcp", c.Listen); err != nil {
		return fmt.Errorf("https.acme.listen: %w%s", err, service.LowPortHint(err))
	}

	return nil
}

func (f *httpsPort) close() {
	if f.challengeListener != nil {
		f.challengeListener.Close()
	}
}

// enableACME enables ACME: the leader requests the certificate and shares it with the other
// managers.
func (m *manager) enableACME(cfg *cluster.Config, plans map[string]cluster.Plan) error {
	c := m.cfg.HTTPS.ACME
	if !c.Enabled() {
		return nil
	}

	ca, err := c.ReadCA()
	if err != nil {
		return err
	}

	a, err := httpscert.NewAuthority(httpscert.AuthorityConfig{
		Directory: c.Directory,
		Email:     c.Email,
		Domains:   c.Domains,
		Challenge: c.Challenge,
		CA:        ca,
		Cluster:   lazyCluster{m},
		Key:       m.clusterKey,
		Log:       m.log.Named("acme"),
	})
	if err != nil {
		return err
	}

	m.https.acme = a
	cfg.Tasks["acme"] = a.Run
	plans["share"] = m.withSigning(plan.DistributeSharedCertificate)

	return nil
}

// withSigning adds new certificates to the commands of a plan. Plans are pure functions and
// can't generate keys themselves.
func (m *manager) withSigning(p plan.Func) cluster.Plan {
	return func(v *fsm.View, now time.Time) (commands []fsm.Command, next time.Time) {
		commands, next = p(v, now)
		for i, cmd := range commands {
			if c, ok := cmd.(*command.InstallKeyPair); ok {
				commands[i] = clusterapi.RenewHTTPSCertificate(m.api, v, c)
			}
		}

		return commands, next
	}
}

// tlsConfig returns the TLS configuration of the HTTPS port.
func (m *manager) tlsConfig() *tls.Config {
	c := m.identity.Holder.HTTPSTLS(func(hello *tls.ClientHelloInfo) *tls.Certificate {
		if m.https.acme != nil {
			if answer := m.https.acme.ChallengeCertificate(hello); answer != nil {
				return answer
			}
		}

		return m.https.certificates.Certificate(hello)
	})
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) { return nil, m.node.AdmitJoin(hello) }
	if m.cfg.HTTPS.ACME.Challenge == httpscert.TLSALPN01 && m.https.acme != nil {
		c.NextProtos = append(c.NextProtos, httpscert.ACMEProtocol)
	}

	return c
}

// serveChallenges answers http-01 challenges until ctx ends.
func (m *manager) serveChallenges(ctx context.Context) error {
	if m.https.challengeListener == nil {
		return nil
	}

	s := rest.Server(m.https.acme.Handler())
	s.ErrorLog = m.log.Named("acme").StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})
	context.AfterFunc(ctx, func() { s.Close() })

	return ignoreServerClosed(s.Serve(m.https.challengeListener))
}

// lazyCluster gives access to [cluster.Node] for components that are created before it.
type lazyCluster struct{ m *manager }

func (l lazyCluster) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	return l.m.node.View(ctx, f)
}

func (l lazyCluster) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	return l.m.node.Apply(ctx, by, cmd)
}
