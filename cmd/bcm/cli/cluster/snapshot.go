package cluster

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func snapshotSave(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "save FILE",
		Short: "Save the cluster's state to a file",
		Long: `Save the cluster's state to a file and verify it. Secrets in it are encrypted with the
cluster's key, which the file does not contain: also keep a copy of the secrets.json in
the data directory of any manager.

This also works without a majority of managers. The file then has the state of the manager
that answers, which may lack the newest changes.`,
		Args: usage.Args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			res, err := g.API.SaveSnapshot(cmd.Context(), nil)
			if err != nil {
				return err
			}
			defer res.Body.Close()

			var view *fsm.View
			n, err := command.Save(args[0], res.Body, func(f *os.File) error {
				view, err = fsm.ReadSnapshot(f)
				return err
			})
			if err != nil {
				return fmt.Errorf("saving the snapshot: %w", err)
			}

			fmt.Fprintf(cmd.OutOrStdout(), "%s: %s, state at index %d\n",
				format.Line(args[0]), format.Size(n), view.Index)
			if res.Header.Get("Bcm-Leader") == "" {
				fmt.Fprintln(cmd.ErrOrStderr(),
					"The managers have no leader: the file has the state of the manager that "+
						"answered, which may lack the newest changes.")
			}

			return nil
		},
	}
}

// snapshotInfo describes a file with the cluster's state.
type snapshotInfo struct {
	Cluster    string         `json:"cluster"`
	Index      uint64         `json:"index"`
	At         time.Time      `json:"at"`
	Digest     string         `json:"digest"`
	Rows       map[string]int `json:"rows"`
	tableOrder []string
}

func describeSnapshot(v *fsm.View) snapshotInfo {
	s := snapshotInfo{
		Index:  v.Index,
		At:     v.At.Time(),
		Digest: v.Digest(),
		Rows:   make(map[string]int),
	}
	if id, ok := v.Settings.Get(fsm.ClusterID); ok {
		s.Cluster = string(id.Value)
	}

	tables := []interface {
		Name() string
		Len() int
	}{
		v.Settings, v.Nodes, v.Groups, v.Users, v.Tokens, v.Certificates, v.Repositories, v.Clients,
		v.Schedules, v.Tasks, v.Assignments, v.Backups, v.Jobs, v.Events,
	}

	for _, t := range tables {
		s.tableOrder = append(s.tableOrder, t.Name())
		s.Rows[t.Name()] = t.Len()
	}

	return s
}

func readSnapshot(path string) (*fsm.View, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	v, err := fsm.ReadSnapshot(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	return v, nil
}

func snapshotInspect(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "inspect FILE",
		Short: "Check a snapshot file and show its contents; contacts no manager",
		Args:  usage.Args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := readSnapshot(args[0])
			if err != nil {
				return err
			}

			s := describeSnapshot(v)
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), s)
			}

			fields := []format.Field{
				{"Cluster", s.Cluster},
				{"Index", strconv.FormatUint(s.Index, 10)},
				{"State of", a.Time(s.At)},
				{"Digest", s.Digest},
			}

			for _, name := range s.tableOrder {
				fields = append(fields, format.Field{name, format.Count(int64(s.Rows[name]))})
			}

			return format.Fields(cmd.OutOrStdout(), fields)
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}
