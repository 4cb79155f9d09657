package sesam

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/agent"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/remove"
)

// Host describes the server on the role's own host, for installing HTTPS certificates. The zero
// value means that there is none.
type Host struct {
	IniDir         string        // the server's directory "ini"
	Reload         []string      // command that makes the server load its certificate again
	PresentTimeout time.Duration // how long it may take to present the certificate; 0 means 30 seconds
}

const (
	presentTimeout  = 30 * time.Second
	presentInterval = 200 * time.Millisecond
	reloadTimeout   = time.Minute
	undoTimeout     = 3 * time.Minute
)

// Names below the directory "ini": the server's certificate and key, the files that were
// replaced while new ones are tried, and the backup of the previous files.
const (
	certFile    = "sesam.https.crt"
	keyFile     = "sesam.https.key"
	rollbackDir = "bcm-before"
	previousDir = "bcm-previous"
)

// whyCannotInstall returns why no certificate can be installed, "" if it is possible.
func (h *Host) whyCannotInstall() string {
	if h.IniDir == "" {
		return "the node that manages the server does not know its directory: " +
			"set sesam.ini_dir in the configuration of an agent on the server's host"
	}

	info, err := os.Stat(h.IniDir)
	if err != nil || !info.IsDir() {
		return fmt.Sprintf("sesam.ini_dir in the agent's configuration is %s, which is not a directory on its host",
			h.IniDir)
	}

	return ""
}

// installCertificate installs a certificate for a server. The server's watch accepts it from the
// moment of installation.
func (r *Role) installCertificate(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if why := r.cfg.Host.whyCannotInstall(); why != "" {
		return fsm.Outcome{}, errors.New(why)
	}
	if o.Pair == nil {
		return fsm.Outcome{}, errors.New("the order names no certificate to install")
	}

	r.installing.Lock() // all installations write to the same directory
	defer r.installing.Unlock()

	r.mu.Lock()
	w := r.watchOf(o.Servers[0])
	r.mu.Unlock()
	w.NextFingerprint.Store(&o.Pair.Fingerprint)

	if err := r.cfg.Host.install(ctx, o.Servers[0].Address, o.Pair, progress); err != nil {
		w.NextFingerprint.Store(nil)
		return fsm.Outcome{}, err
	}

	if err := r.cfg.Host.finishBackup(); err != nil { // the new certificate is in use despite the error
		return fsm.Outcome{
			Status:   fsm.Warning,
			Warnings: []string{"the previous certificate could not be backed up:  " + err.Error()},
		}, nil
	}

	return fsm.Outcome{}, nil
}

// install writes a certificate and its key, makes the server load them, and checks that it
// presents the certificate. Otherwise it restores the previous state.
func (h *Host) install(ctx context.Context, address string, p *fsm.KeyPair, progress func(fsm.Progress)) error {
	if _, err := tls.X509KeyPair(p.Certificate, []byte(p.Key)); err != nil {
		return fmt.Errorf("the certificate and its key do not match: %w", err)
	}

	previous, err := rest.Probe(ctx, address)
	if err != nil {
		return fmt.Errorf("nothing was installed: %w", err)
	}

	progress(fsm.Progress{Phase: "install", Item: certFile})
	if err := h.backUpFiles(); err != nil {
		return fmt.Errorf("nothing was installed: the old certificate cannot be backed up: %w", err)
	}

	err = errors.Join(h.write(keyFile, []byte(p.Key)), h.write(certFile, p.Certificate))
	if err == nil {
		err = h.reload(ctx)
	}

	if err == nil {
		progress(fsm.Progress{Phase: "check", Item: address})
		err = h.awaitCertificate(ctx, address, p.Fingerprint)
	}

	if err == nil {
		return nil
	}

	undoCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()

	return fmt.Errorf("%w; %s", err, h.undo(undoCtx, address, previous.Fingerprint))
}

func (h *Host) path(name ...string) string {
	return filepath.Join(append([]string{h.IniDir, "ssl"}, name...)...)
}

// write writes a file that only the server's user can read.
func (h *Host) write(name string, data []byte) error {
	path := h.path(name)
	if err := agent.WriteFile(path, data, 0o600); err != nil {
		return err
	}
	return h.chownToServer(path)
}

// chownToServer changes the owner of a file to the server's user, who owns the directory "ini".
func (h *Host) chownToServer(path string) error {
	info, err := os.Stat(h.IniDir)
	if err != nil {
		return err
	}

	owner, ok := info.Sys().(*syscall.Stat_t)
	if ok && int(owner.Uid) != os.Getuid() {
		return os.Chown(path, int(owner.Uid), int(owner.Gid))
	}

	return nil
}

// backUpFiles copies the current files to rollbackDir. If that exists, an earlier attempt was
// interrupted, and the current files may be incomplete ones of that attempt, so the existing
// copy is kept.
func (h *Host) backUpFiles() error {
	err := os.Mkdir(h.path(), 0o700)
	if err == nil {
		err = h.chownToServer(h.path())
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if _, err := os.Stat(h.path(rollbackDir)); err == nil {
		return nil
	}

	dir, err := os.MkdirTemp(h.path(), "."+rollbackDir+"-*")
	if err != nil {
		return err
	}
	if err := h.copyTo(filepath.Base(dir)); err != nil {
		return errors.Join(err, remove.Tree(dir))
	}

	return os.Rename(dir, h.path(rollbackDir))
}

// copyTo copies the certificate and its key to a directory beside them. The server's user owns the
// copies, because a later agent may run as that user.
func (h *Host) copyTo(dir string) error {
	for _, name := range []string{certFile, keyFile} {
		data, err := os.ReadFile(h.path(name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = h.write(filepath.Join(dir, name), data)
		}
		if err != nil {
			return err
		}
	}

	return h.chownToServer(h.path(dir))
}

// finishBackup turns the copy of the replaced files into the permanent backup. If that fails, it
// removes the copy, because the next attempt would mistake it for the copy of an interrupted
// attempt.
func (h *Host) finishBackup() error {
	err := remove.Tree(h.path(previousDir))
	if err == nil {
		err = os.Rename(h.path(rollbackDir), h.path(previousDir))
	}
	if err != nil {
		err = errors.Join(err, remove.Tree(h.path(rollbackDir)))
	}

	return err
}

// reload makes the server load its certificate again.
func (h *Host) reload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, h.Reload[0], h.Reload[1:]...)
	cmd.WaitDelay = time.Second // a server started by the command may keep its output open for ever
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("the server was not reloaded: %s: %w: %s",
			strings.Join(h.Reload, " "), err, rest.Excerpt(out))
	}

	return nil
}

// awaitCertificate waits until the server presents a certificate.
func (h *Host) awaitCertificate(ctx context.Context, address, fingerprint string) error {
	timeout := h.PresentTimeout
	if timeout == 0 {
		timeout = presentTimeout
	}

	end := time.Now().Add(timeout)
	ticker := time.NewTicker(presentInterval)
	defer ticker.Stop()

	for {
		presented, err := rest.Probe(ctx, address)
		if err == nil && presented.Fingerprint == fingerprint {
			return nil
		}
		if err == nil {
			err = fmt.Errorf("it presents %s", presented.Fingerprint)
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
func (h *Host) undo(ctx context.Context, address, previous string) string {
	had, err := h.restoreFiles()
	if err != nil {
		return fmt.Sprintf("the old certificate could not be restored and is in %s: %v", h.path(rollbackDir), err)
	}

	presented, err := rest.Probe(ctx, address)
	if !had && err == nil && presented.Fingerprint == previous {
		return "the new certificate was removed, and the server continues with its own one"
	}
	if err := errors.Join(h.reload(ctx), h.awaitCertificate(ctx, address, previous)); err != nil {
		return fmt.Sprintf("the old certificate was restored, but %v", err)
	}

	return "the old certificate was restored and is in use"
}

// restoreFiles restores the previous files. had reports whether there were any.
func (h *Host) restoreFiles() (had bool, err error) {
	for _, name := range slices.Backward([]string{certFile, keyFile}) {
		data, err := os.ReadFile(h.path(rollbackDir, name))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			if err = os.Remove(h.path(name)); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		case err == nil:
			had, err = true, h.write(name, data)
		}

		if err != nil {
			return had, err
		}
	}

	return had, remove.Tree(h.path(rollbackDir))
}
