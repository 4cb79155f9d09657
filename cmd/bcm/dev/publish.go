package dev

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"strings"

	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/jsonfile"
)

// File is the content of DIR/dev.json, for scripts and tests.
type File struct {
	Managers []FileNode   `json:"managers"`
	Nodes    []FileNode   `json:"nodes"`
	Sesam    []FileServer `json:"sesam"`
	Admin    FileAdmin    `json:"admin"`
	CA       string       `json:"ca"`
}

// FileNode describes a manager or another node.
type FileNode struct {
	Name    string   `json:"name"`
	ID      string   `json:"id"`
	Roles   []string `json:"roles,omitempty"`
	URL     string   `json:"url,omitempty"`
	Metrics string   `json:"metrics,omitempty"`
	PID     int      `json:"pid"`
	DataDir string   `json:"data_dir"`
}

// FileServer describes a simulated SEP sesam server.
type FileServer struct {
	Name     string `json:"name"`
	ID       string `json:"id"`
	URL      string `json:"url"`
	PID      int    `json:"pid"`
	Admin    string `json:"admin"`
	Password string `json:"password"`

	DataAddress netip.AddrPort `json:"data_address,omitzero"` // only in grids with sample data
}

// FileAdmin has the credentials of the first administrator.
type FileAdmin struct {
	Name     string `json:"name"`
	Password string `json:"password"`
	Token    string `json:"token"`
}

// FileName is the name of [File] in the directory of the grid.
const FileName = "dev.json"

// writeDevFile writes dev.json, and the state for the next start.
func (g *localGrid) writeDevFile() error {
	f := File{
		Nodes: []FileNode{},
		Sesam: []FileServer{},
		CA:    g.caFile(),
		Admin: FileAdmin{datadir.FirstAdmin, g.state.Password, g.state.Token},
	}

	for _, m := range g.state.Nodes {
		if m.Kind == "sesam" {
			s, err := m.readSesamInfo(g.options.dir)
			if err != nil {
				return err
			}

			f.Sesam = append(f.Sesam, s)
			continue
		}

		e, err := m.Endpoints(g.options.dir)
		if err != nil {
			return err
		}

		id, err := m.nodeID(g.options.dir)
		if err != nil {
			return err
		}

		row := FileNode{
			Name:    m.Name,
			ID:      id,
			PID:     m.PID,
			DataDir: m.Dir(g.options.dir),
		}

		if m.Kind == "manager" {
			row.URL = "https://" + e.API.Advertise
			f.Managers = append(f.Managers, row)
			continue
		}

		row.Roles = m.Roles
		row.Metrics = "http://" + e.Metrics.Advertise + "/metrics"
		f.Nodes = append(f.Nodes, row)
	}

	return errors.Join(g.state.Save(g.options.dir), f.save(g.options.dir))
}

func (f File) save(dir string) error {
	return devFileIn(dir).Write(f)
}

func devFileIn(dir string) jsonfile.File[File] {
	return jsonfile.File[File]{
		Path:   filepath.Join(dir, FileName),
		Mode:   0o600,
		Format: 1,
	}
}

// PublishPIDs updates the PIDs in dev.json, if it exists.
func PublishPIDs(dir string, state State) error {
	f, err := devFileIn(dir).Read()
	if err != nil {
		return err
	}

	pid := make(map[string]int)
	for _, m := range state.Nodes {
		pid[m.Name] = m.PID
	}

	for i := range f.Managers {
		f.Managers[i].PID = pid[f.Managers[i].Name]
	}

	for i := range f.Nodes {
		f.Nodes[i].PID = pid[f.Nodes[i].Name]
	}

	for i := range f.Sesam {
		f.Sesam[i].PID = pid[f.Sesam[i].Name]
	}

	return f.save(dir)
}

// printAccess prints all addresses and credentials.
func (g *localGrid) printAccess(w io.Writer) {
	fmt.Fprintf(w, "\nthe grid is healthy\n\n")
	for _, m := range g.state.Nodes {
		where := strings.Join(m.Roles, ", ")
		if m.Kind == "sesam" {
			where = "a simulated SEP sesam server, whose clients and backups are made up"
		} else if where == fsm.RoleSesam {
			where = "the agent that installs the certificates of that server"
		}

		e, err := m.Endpoints(g.options.dir)
		if err == nil && m.Kind == "manager" {
			where = "https://" + e.API.Advertise
		}

		fmt.Fprintf(w, "  %-13s pid %-8d %s\n", m.Name, m.PID, where)
	}

	fmt.Fprintf(w, `
  console      %s (the browser warns, because the grid signs its own certificate)
  log in as    %s
  password     %s
  CA           %s
  details      %s

  for the command line:

    export BCM_ADDR=%s BCM_CACERT=%s BCM_TOKEN=%s

Press Ctrl-C to stop the grid.
`, g.api.managerURLs[0], datadir.FirstAdmin, g.state.Password, g.caFile(), filepath.Join(g.options.dir, FileName),
		strings.Join(g.api.managerURLs, ","), g.caFile(), g.state.Token)
}
