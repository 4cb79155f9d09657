package cluster

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func operatorLog(a *command.App) *cobra.Command {
	var level, manager string
	cmd := &cobra.Command{
		Use:   "log",
		Short: "Follow the log of a manager until interrupted",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			if manager != "" {
				if g, err = g.Manager(cmd.Context(), manager); err != nil {
					return err
				}
			}

			res, err := g.API.FollowLog(cmd.Context(), &client.FollowLogParams{Level: &level})
			if err != nil {
				return err
			}
			defer res.Body.Close()

			_, err = io.Copy(cmd.OutOrStdout(), res.Body)
			return err
		},
	}

	cmd.Flags().StringVar(&level, "level", "info", "lowest level to show: trace, debug, info, warn or error")
	cmd.Flags().StringVar(&manager, "manager", "", "manager to read from; by default the first one that answers")
	return cmd
}

// diagnosticRequests returns the requests to a manager, by the file for the response.
func diagnosticRequests(duration time.Duration) map[string]command.Request {
	profile := func(of string, length *string) command.Request {
		return command.Query(command.API.GetProfile, &client.GetProfileParams{Of: of, For: length})
	}

	return map[string]command.Request{
		"cluster.json":   command.Query(command.API.GetCluster, nil),
		"alerts.json":    command.Query(command.API.ListAlerts, nil),
		"nodes.json":     command.Query(command.API.ListNodes, &client.ListNodesParams{Limit: new(1000)}),
		"settings.json":  command.Query(command.API.GetSettings, nil),
		"stats.json":     command.Query(command.API.GetStats, nil),
		"ready.txt":      command.Query(command.API.Readyz, &client.ReadyzParams{Verbose: new(true)}),
		"metrics.txt":    command.Query(command.API.Metrics, nil),
		"goroutines.txt": profile("goroutine", nil),
		"heap.pprof":     profile("heap", nil),
		"cpu.pprof":      profile("cpu", new(duration.String())),
		logFile:          command.Query(command.API.FollowLog, &client.FollowLogParams{Level: new("debug")}),
	}
}

// logFile receives the log stream, which never ends. It is read for as long as the CPU profile
// takes.
const logFile = "log.txt"

func operatorDebug(a *command.App) *cobra.Command {
	var duration time.Duration
	cmd := &cobra.Command{
		Use:   "debug [FILE]",
		Short: "Collect diagnostic data of all managers: state, metrics, profiles and logs",
		Long: `Collect diagnostic data in an archive: each manager's view of the cluster, its metrics
and profiles, and its log during the collection. Passwords, keys and tokens are not
included; names of nodes, clients and tasks are.`,
		Args: usage.Args("[FILE]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if duration <= 0 || duration > time.Minute {
				return usage.Errorf("--for: %v must be more than 0 and at most 1m", duration)
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			c, _, err := command.Decode[client.ClusterState](g.API.GetCluster(cmd.Context(), nil))
			if err != nil {
				return err
			}

			b := &debugBundle{files: make(map[string][]byte)}
			var requests sync.WaitGroup
			for _, m := range c.Members {
				requests.Go(func() { collectDiagnostics(cmd.Context(), a, b, g, m.Name, duration) })
			}

			requests.Wait()
			if err := cmd.Context().Err(); err != nil {
				return err
			}

			to := "bcm-debug-" + a.Now().UTC().Format("20060102-150405") + ".tar.gz"
			if len(args) == 1 {
				to = args[0]
			}

			return b.save(cmd, to, a.Now())
		},
	}

	usage.DurationFlag(cmd.Flags(), &duration, "for", 5*time.Second, "duration of CPU profiles and logs")
	return cmd
}

// debugBundle has the collected files by name, and the errors of those that are missing.
type debugBundle struct {
	mu     sync.Mutex
	files  map[string][]byte
	failed []error
}

func (b *debugBundle) add(name string, data []byte, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(data) > 0 {
		b.files[name] = data
	}
	if err != nil {
		b.failed = append(b.failed, fmt.Errorf("%s: %w", name, err))
	}
}

// collectDiagnostics sends all requests to one manager concurrently.
func collectDiagnostics(
	ctx context.Context,
	a *command.App,
	b *debugBundle,
	g *command.Grid,
	manager string,
	duration time.Duration,
) {
	single, err := g.Manager(ctx, manager)
	if err != nil {
		b.add(manager, nil, err)
		return
	}

	single.RetryFor = 0 // don't retry: the bundle should show that a manager is unreachable
	if _, err := command.Read(single.API.Livez(ctx)); err != nil {
		b.add(manager, nil, err)
		return
	}

	var requests sync.WaitGroup
	for file, request := range diagnosticRequests(duration) {
		requests.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, duration+30*time.Second)
			defer cancel()

			name := manager + "/" + file
			res, err := request(ctx, single.API, "")
			r, ok := errors.AsType[*client.Refusal](err)
			if ok && r.Text != "" {
				b.add(name, []byte(r.Text), nil) // the reasons why the manager is not ready
				return
			}

			if err != nil {
				b.add(name, nil, err)
				return
			}
			defer res.Body.Close()

			if file == logFile {
				defer time.AfterFunc(duration, cancel).Stop()
			}

			data, err := io.ReadAll(res.Body)
			if file == logFile && errors.Is(err, context.Canceled) {
				err = nil
			}

			b.add(name, data, err)
		})
	}

	requests.Wait()
}

// save writes the archive and lists what is missing.
func (b *debugBundle) save(cmd *cobra.Command, to string, at time.Time) error {
	missing := errors.Join(b.failed...)
	if missing != nil {
		b.files["missing.txt"] = []byte(missing.Error() + "\n")
	}

	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(b.write(writer, at)) }()
	n, err := command.Save(to, reader, nil)
	if err != nil {
		return fmt.Errorf("saving the diagnostic data: %w", errors.Join(err, reader.Close()))
	}

	fmt.Fprintf(cmd.OutOrStdout(), "%s: %s, %s\n", format.Line(to), format.Plural(len(b.files), "file"), format.Size(n))
	if missing != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "some data is missing:")
		for _, err := range b.failed {
			fmt.Fprintln(cmd.ErrOrStderr(), "  "+format.Line(err.Error()))
		}
	}

	return nil
}

func (b *debugBundle) write(to io.Writer, at time.Time) error {
	zipped := gzip.NewWriter(to)
	w := tar.NewWriter(zipped)
	for _, name := range slices.Sorted(maps.Keys(b.files)) {
		err := w.WriteHeader(&tar.Header{
			Name:    "bcm-debug/" + name,
			Mode:    0o600,
			Size:    int64(len(b.files[name])),
			ModTime: at,
		})
		if err != nil {
			return err
		}
		if _, err := w.Write(b.files[name]); err != nil {
			return err
		}
	}

	return errors.Join(w.Close(), zipped.Close())
}
