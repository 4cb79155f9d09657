package sesam

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/pki"
)

const (
	presentTimeout  = 30 * time.Second
	presentInterval = 200 * time.Millisecond
	reloadTimeout   = time.Minute
	undoTimeout     = 3 * time.Minute
)

// installCertificate installs a certificate for a server. The server's watch accepts it from the
// moment of installation.
func (r *Role) installCertificate(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if o.Pair == nil {
		return fsm.Outcome{}, errors.New("the order names no certificate to install")
	}
	if why := r.cfg.Host.whyCannotInstallOn(o.Pair.Port); why != "" {
		return fsm.Outcome{}, errors.New(why)
	}

	address := rest.PortAddress(o.Servers[0], o.Pair.Port)
	if address == "" {
		return fsm.Outcome{}, errors.New("the number of the data port is not set")
	}

	r.installing.Lock() // all installations write to the same directory
	defer r.installing.Unlock()

	r.mu.Lock()
	w := r.watchOf(o.Servers[0])
	r.mu.Unlock()

	trusted := w.NextFingerprint.Load()
	if o.Pair.Port == fsm.RESTPort {
		w.NextFingerprint.Store(&o.Pair.Fingerprint)
	}

	files := r.cfg.Host.portFiles(o.Pair.Port)
	if err := files.install(ctx, address, o.Pair, progress); err != nil {
		w.NextFingerprint.Store(trusted)
		return fsm.Outcome{}, err
	}

	if err := files.finishBackup(); err != nil { // the new certificate is in use despite the error
		return fsm.Outcome{
			Status:   fsm.Warning,
			Warnings: []string{"the previous certificate could not be backed up: " + err.Error()},
		}, nil
	}

	return fsm.Outcome{}, nil
}

// install writes a certificate and its key, makes the server load them, and checks that it
// presents the certificate. Otherwise it restores the previous state.
func (f *portFiles) install(ctx context.Context, address string, p *fsm.KeyPair, progress func(fsm.Progress)) error {
	if _, err := tls.X509KeyPair(p.Certificate, []byte(p.Key)); err != nil {
		return fmt.Errorf("the certificate and its key do not match: %w", err)
	}

	previous, err := presentedFingerprint(ctx, address)
	if err != nil && p.Port == fsm.RESTPort { // a data port may stay closed until it has a certificate
		return fmt.Errorf("nothing was installed: %w", err)
	}

	progress(fsm.Progress{Phase: "install", Item: filepath.Base(f.Cert)})
	if err := f.backUp(); err != nil {
		return fmt.Errorf("nothing was installed: the old certificate cannot be backed up: %w", err)
	}

	err = f.writePair(p)
	if err == nil {
		err = f.reload(ctx)
	}

	if err == nil {
		progress(fsm.Progress{Phase: "check", Item: address})
		err = f.awaitCertificate(ctx, address, p.Fingerprint)
	}

	if err == nil {
		return nil
	}

	undoCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()

	return fmt.Errorf("%w; %s", err, f.undo(undoCtx, address, previous))
}

// reload makes the server load its certificate again.
func (f *portFiles) reload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, f.Reload[0], f.Reload[1:]...)
	cmd.WaitDelay = time.Second // a server started by the command may keep its output open for ever
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("the server was not reloaded: %s: %w: %s",
			strings.Join(f.Reload, " "), err, rest.Excerpt(out))
	}

	return nil
}

// awaitCertificate waits until the server presents a certificate.
func (f *portFiles) awaitCertificate(ctx context.Context, address, fingerprint string) error {
	timeout := f.host.PresentTimeout
	if timeout == 0 {
		timeout = presentTimeout
	}

	end := time.Now().Add(timeout)
	ticker := time.NewTicker(presentInterval)
	defer ticker.Stop()

	for {
		presented, err := presentedFingerprint(ctx, address)
		if err == nil && presented == fingerprint {
			return nil
		}
		if err == nil {
			err = fmt.Errorf("it presents %s", presented)
		}
		if time.Now().After(end) {
			return fmt.Errorf("the server did not present the certificate %s within %s: %w", fingerprint, timeout, err)
		}

		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// undo restores the previous files and describes the result. If there were none and the server
// still presents its old certificate, the server isn't reloaded: it would generate a new
// self-signed certificate, which nobody trusts.
func (f *portFiles) undo(ctx context.Context, address, previous string) string {
	had, err := f.restore()
	if err != nil {
		return fmt.Sprintf("the old certificate could not be restored and is in %s: %v", f.rollbackDir, err)
	}

	if previous == "" {
		return "the old files were restored; the port did not answer before either"
	}

	presented, err := presentedFingerprint(ctx, address)
	if !had && err == nil && presented == previous {
		return "the new certificate was removed, and the server continues with its own one"
	}
	if err := errors.Join(f.reload(ctx), f.awaitCertificate(ctx, address, previous)); err != nil {
		return fmt.Sprintf("the old certificate was restored, but %v", err)
	}

	return "the old certificate was restored and is in use"
}

func presentedFingerprint(ctx context.Context, address string) (string, error) {
	chain, err := rest.PresentedChain(ctx, address)
	if err != nil {
		return "", err
	}
	return pki.Fingerprint(chain[0]), nil
}
