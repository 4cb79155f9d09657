package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/fsm"
)

// A probe tests a receiver or the mail server from the managers that will use it.
//
// The leader sends all notifications, so its result decides. Any other manager may lead later, so
// their failures are warnings.

// probeTimeout bounds a test. Virus scanners can be slow, but reverse proxies end a request after a
// minute.
const probeTimeout = 50 * time.Second

// SendProbe delivers a message, as [Send] does.
type SendProbe func(ctx context.Context, to Target, m Message) error

// RemoteProbe reaches the other managers.
type RemoteProbe interface {
	// Probe passes a request to [HandleProbe] on the manager with an id.
	Probe(ctx context.Context, manager string, request []byte) error
}

// request is one test on one manager.
type request struct {
	Target  Target
	Message *Message // nil only checks the mail server
}

func (r request) run(ctx context.Context, send SendProbe) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	var err error
	if r.Message == nil {
		err = r.Target.Mail.Check(ctx, r.Target.To...)
	} else {
		err = send(ctx, r.Target, *r.Message)
	}

	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("it did not answer within %.0f seconds: %w", probeTimeout.Seconds(), err)
	}

	return err
}

// HandleProbe runs the test that another manager has requested.
func HandleProbe(ctx context.Context, body []byte) error {
	var r request
	if err := json.Unmarshal(body, &r); err != nil {
		return fmt.Errorf("the request for a test can't be read: %w", err)
	}

	return r.run(ctx, Send)
}

// Prober runs tests for the manager that answers a request.
type Prober struct {
	View   *fsm.View
	Self   string // name of this manager
	Leader string // name of the leader; "" if there is none
	Send   SendProbe
	Remote RemoteProbe // if nil, only this manager runs tests
}

// MailServer checks a mail server from every running manager.
func (p Prober) MailServer(ctx context.Context, s MailServer) (warnings []string, err error) {
	warnings, err = p.runOnAllManagers(ctx, request{Target: Target{Type: fsm.EmailReceiver, Mail: s}})
	if isLoopback(s.Address) && p.View.Nodes.Count("role", fsm.RoleManager) > 1 {
		const text = "%s is another machine for each manager, and any manager may send e-mails: " +
			"run a mail server on each of them, or use one that all can reach"
		warnings = append(warnings, fmt.Sprintf(text, s.Address))
	}

	return warnings, err
}

// Receiver sends a message from the leader. The other managers ask the mail server whether it would
// take the e-mail from them too.
func (p Prober) Receiver(ctx context.Context, to Target, m Message) (warnings []string, err error) {
	return p.runOnAllManagers(ctx, request{Target: to, Message: &m})
}

// runOnAllManagers runs a test on the leader, and without its message on the other managers.
func (p Prober) runOnAllManagers(ctx context.Context, r request) (warnings []string, err error) {
	leader, ok := p.View.Nodes.Find(p.Leader)
	if p.Remote == nil || !ok {
		return nil, r.run(ctx, p.Send)
	}

	var mu sync.Mutex
	var running sync.WaitGroup
	for m := range p.View.Nodes.By("role", fsm.RoleManager) {
		if m.ID == leader.ID || !m.Up() || r.Target.Type != fsm.EmailReceiver {
			continue
		}

		running.Go(func() {
			err := p.runOn(ctx, m, request{Target: r.Target})
			if err == nil {
				return
			}

			mu.Lock()
			defer mu.Unlock()

			warnings = append(warnings, fmt.Sprintf("e-mails may not arrive while %s leads: %v", m.Name, err))
		})
	}

	err = p.runOn(ctx, leader, r)
	if err != nil && leader.Name != p.Self {
		err = fmt.Errorf("%w (tried from %s, which leads and sends the notifications)", err, leader.Name)
	}

	running.Wait()
	slices.Sort(warnings)

	return warnings, err
}

// runOn runs a test on a manager.
func (p Prober) runOn(ctx context.Context, m *fsm.Node, r request) error {
	if m.Name == p.Self {
		return r.run(ctx, p.Send)
	}

	body, err := json.Marshal(r)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, probeTimeout+5*time.Second)
	defer cancel()

	return p.Remote.Probe(ctx, m.ID, body)
}

// isLoopback reports whether host:port names the machine that connects to it.
func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback()
	}

	name, _, _ := strings.Cut(host, ".")

	return strings.EqualFold(name, "localhost")
}
