package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/client"
	"bcm/fsm"
	"bcm/internal/dial"
)

// session is what bcm login stores for later commands, in a file that only its owner can
// read.
type session struct {
	Addr      []string  `json:"addr"`
	Others    []string  `json:"others,omitempty"` // further managers
	Named     []string  `json:"named,omitempty"`  // the list from which Others were chosen
	User      string    `json:"user"`
	Token     string    `json:"token"`
	CA        string    `json:"ca,omitempty"` // PEM; "" for the system's certificate authorities
	ExpiresAt time.Time `json:"expires_at"`
}

// sessionFile returns the path of the session file, or "" if the user has no home
// directory.
func (a *App) sessionFile() string {
	dir, err := a.ConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "bcm", "session.json")
}

// loadSession reads the session, and returns an empty one if there is none. It rejects a
// file that others can read, because they may know the token. It also loads the addresses
// that host names had in earlier commands.
func (a *App) loadSession() (session, error) {
	var s session
	path := a.sessionFile()
	if path == "" {
		return s, nil
	}

	dial.Remember(filepath.Dir(path), hclog.NewNullLogger())

	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("reading the session: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" { // there, the user's profile protects it
		return s, fmt.Errorf("%s is readable by other users (mode %v); remove it and log in again: bcm login",
			path, info.Mode().Perm())
	}

	data, err := os.ReadFile(path)
	if err != nil {
		return s, fmt.Errorf("reading the session: %w", err)
	}
	if err := json.Unmarshal(data, &s); err != nil {
		return s, fmt.Errorf("%s is damaged (%w); remove it and log in again: bcm login", path, err)
	}

	return s, nil
}

// saveSession replaces the session file atomically.
func (a *App) saveSession(s session) (err error) {
	path := a.sessionFile()
	if path == "" {
		return errors.New("there is no directory to store the session in; set HOME or XDG_CONFIG_HOME")
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("storing the session: %w", err)
	}

	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}

	f, err := os.CreateTemp(filepath.Dir(path), ".session-") // has mode 0600
	if err != nil {
		return fmt.Errorf("storing the session: %w", err)
	}

	_, err = f.Write(append(data, '\n'))
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("storing the session: %w", err), os.Remove(f.Name()))
	}

	return nil
}

// deleteSession deletes the session file.
func (a *App) deleteSession() error {
	err := os.Remove(a.sessionFile())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("deleting the session: %w", err)
	}
	return nil
}

// StoreSession keeps the session that a login has begun for later commands.
func (a *App) StoreSession(ctx context.Context, g *Grid, in client.LoggedIn) error {
	err := a.saveSession(session{
		Addr:      g.target.addrs,
		Others:    g.otherManagers(ctx),
		Named:     g.namedManagers(),
		User:      in.User.Name,
		Token:     in.Token,
		CA:        string(g.target.ca),
		ExpiresAt: in.ExpiresAt,
	})

	if err == nil {
		a.updateSession(ctx, g)
	}

	return err
}

// updateSession stores what the latest answer says about the managers and their certificate authority.
func (a *App) updateSession(ctx context.Context, g *Grid) {
	a.followManagers(ctx, g)
	if roots := g.lastHeader().Get(fsm.RootsHeader); roots != "" {
		a.followRoots(ctx, g, roots)
	}
}

// LogOut ends the stored session and deletes it. It reports whether there was one.
func (a *App) LogOut(ctx context.Context) (bool, error) {
	stored, err := a.loadSession()
	if err != nil || stored.Token == "" {
		return false, errors.Join(err, a.deleteSession())
	}

	g, err := newGrid(target{
		addrs:  stored.Addr,
		others: stored.Others,
		token:  stored.Token,
		ca:     []byte(stored.CA),
	}, a.PollInterval)
	if err != nil {
		return true, err
	}

	_, err = Read(g.API.Logout(ctx, nil))
	if fsm.CodeOf(err) == fsm.Unauthorized {
		err = nil // already ended
	}
	if err = errors.Join(err, a.deleteSession()); err != nil {
		return true, fmt.Errorf("the local session is deleted, but it may still be valid on the managers: %w", err)
	}

	return true, nil
}
