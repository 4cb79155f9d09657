package command

import (
	"io"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"bcm/cmd/bcm/cli/format"
)

// App is the process environment that all commands use. Tests replace it.
type App struct {
	Env          func(name string) string
	Now          func() time.Time
	ConfigDir    func() (string, error) // like [os.UserConfigDir]
	IsTerminal   func(stream any) bool
	ReadSecret   func(stream any) ([]byte, error) // reads a line without echo
	PollInterval time.Duration                    // for polling a backup or job
	// CompletionTimeout bounds how long shell completion waits for the managers.
	CompletionTimeout time.Duration

	// LocalLogin logs root in at the manager in a data directory, "" for the default one. It may be nil.
	LocalLogin func(dataDir string) (LocalLogin, error)

	localOnce sync.Once
	local     LocalLogin

	addr, token, cacert string // global flags
	warnings            warnings
}

// New returns the environment of this process.
func New() *App {
	return &App{
		Env:               os.Getenv,
		Now:               time.Now,
		ConfigDir:         os.UserConfigDir,
		IsTerminal:        isTerminal,
		ReadSecret:        readSecret,
		PollInterval:      500 * time.Millisecond,
		CompletionTimeout: 2 * time.Second,
	}
}

// AddFlags adds the flags that select a grid to a command and its subcommands.
func (a *App) AddFlags(cmd *cobra.Command) {
	a.warnings.output = cmd.ErrOrStderr
	f := cmd.PersistentFlags()
	f.StringVar(&a.addr, "addr", "",
		"managers to connect to: URLs, separated by commas and tried in this order (BCM_ADDR)")
	f.StringVar(&a.token, "token", "", "API token; prefer BCM_TOKEN, since other users can see arguments")
	f.StringVar(&a.cacert, "cacert", "", "file with the cluster's CA certificate (BCM_CACERT)")
}

// Ago formats a time relative to now, such as "12s ago" or "in 3d".
func (a *App) Ago(t time.Time) string { return format.Ago(t, a.Now()) }

// Time formats a time with its distance from now, or returns "" for the zero time.
func (a *App) Time(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339) + " (" + a.Ago(t) + ")"
}

// useColours reports whether to use colours: on a terminal, unless NO_COLOR
// (https://no-color.org) is set.
func (a *App) useColours(stream any) bool {
	return a.IsTerminal(stream) && a.Env("NO_COLOR") == "" && a.Env("TERM") != "dumb"
}

func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func readSecret(stream any) ([]byte, error) {
	f, ok := stream.(*os.File)
	if !ok {
		return nil, io.ErrUnexpectedEOF
	}
	return term.ReadPassword(int(f.Fd()))
}
