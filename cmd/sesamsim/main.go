package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/internal/test/sesamsim/table"
)

// version is set by the linker.
//
//nolint:gochecknoglobals // the linker can only set global variables
var version = "unknown"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := newCommand().ExecuteContext(ctx); err != nil {
		stop()
		fmt.Fprintln(os.Stderr, "sesamsim:", err)
		os.Exit(1)
	}
}

const about = `Simulate a SEP sesam server for tests. The simulator implements the server's REST API,
as far as it is publicly documented, over http and https on one port.

When it is ready, it writes one line of JSON to stdout with its URL, the name and password of
its superuser, and its process id. Stop it with Ctrl-C or SIGTERM. GET /sep/api/ lists the
supported calls. See docs/contributing/sesamsim.md for faults, certificates and undocumented details.`

const examples = `  sesamsim --demo --data-dir /tmp/sesam
  curl -k -u Administrator:sesam https://127.0.0.1:11401/sep/api/v2/clients

  # Undocumented details are as inconvenient as they may be on a real server
  sesamsim --demo --strict

  # Each request takes 20 ms, one in ten fails, and one in five backups fails
  sesamsim --fault-errors 0.1 --fault-latency 20ms --backup-ends SUCCESSFUL=4,ERROR=1`

func newCommand() *cobra.Command {
	var o options
	root := &cobra.Command{
		Use:           "sesamsim",
		Short:         "Simulate a SEP sesam server for tests",
		Long:          about,
		Example:       examples,
		Version:       version,
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := o.complete(); err != nil {
				return err
			}
			return run(c.Context(), o, c.OutOrStdout(), c.ErrOrStderr())
		},
	}

	o.flags(root)
	root.AddCommand(reloadCommand())
	return root
}

// reloadCommand has the effect of "sm_main reload rmi" on the host of a real server.
func reloadCommand() *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use:   "reload --data-dir DIR",
		Short: "Make the server that uses DIR load its certificate again",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			pid, err := table.ServerPID(dir)
			if err != nil {
				return err
			}
			return syscall.Kill(pid, syscall.SIGHUP)
		},
	}

	c.Flags().StringVar(&dir, "data-dir", "", "data directory of the server")
	if err := c.MarkFlagRequired("data-dir"); err != nil {
		panic(err) // can't fail, as the flag is defined above
	}

	return c
}

// readyLine is the line with the server's URL and credentials.
type readyLine struct {
	URL      string `json:"url"`
	Admin    string `json:"admin"`
	Password string `json:"password"`
	PID      int    `json:"pid"`

	DataAddress string `json:"data_address,omitempty"`
}

// run serves until ctx ends.
func run(ctx context.Context, o options, out, logTo io.Writer) error {
	log := hclog.New(&hclog.LoggerOptions{
		Name:   "sesamsim",
		Level:  hclog.LevelFromString(o.logLevel),
		Output: logTo,
	})

	// Handle the signal before the server reports that it is ready, because by default SIGHUP
	// ends the process.
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	defer signal.Stop(reload)

	s, err := newServer(o, time.Now, log)
	if err != nil {
		return err
	}

	s.serve()
	if err := s.announce(out); err != nil {
		return errors.Join(err, s.close())
	}

	for {
		select {
		case <-reload:
			if err := s.reload(); err != nil {
				log.Error("the certificate was not changed", "err", err)
			}
		case <-ctx.Done():
			log.Info("stopping")
			return s.close()
		}
	}
}

// announce writes the ready line. The password is left empty if it has been changed since the
// server was created.
func (s *server) announce(out io.Writer) error {
	r := readyLine{
		URL:      s.url(),
		Admin:    s.opt.admin,
		Password: s.opt.password,
		PID:      os.Getpid(),
	}
	if s.data != nil {
		r.DataAddress = s.data.listener.Addr().String()
	}

	known, err := s.sim.Accounts.HasPassword(s.opt.admin, s.opt.password)
	if err != nil {
		return err
	}

	if !known {
		s.log.Warn("the superuser's password differs from --password", "admin", s.opt.admin)
		r.Password = ""
	}

	line, err := json.Marshal(r)
	if err != nil {
		return err
	}

	line = append(line, '\n')
	if s.opt.readyFile != "" {
		part := s.opt.readyFile + ".part"
		if err := os.WriteFile(part, line, 0o600); err != nil {
			return err
		}
		if err := os.Rename(part, s.opt.readyFile); err != nil {
			return err
		}
	}

	_, err = out.Write(line)
	return err
}

// lastReadyLine returns the content of the ready file, which is empty at the first start.
func (o *options) lastReadyLine() (r readyLine) {
	data, err := os.ReadFile(o.readyFile)
	if err != nil || json.Unmarshal(data, &r) != nil {
		return readyLine{}
	}
	return r
}

// portOf returns the port at the end of an address in a ready line.
func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
