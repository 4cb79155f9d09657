package world

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// subnet returns the beginning of the addresses of all machines.
func (w *World) subnet() string { return fmt.Sprintf("10.0.%d.", 1+w.renumbered) }

var seedsSetting = regexp.MustCompile(`(?m)^seeds: .*\n`)

// Renumber restarts all machines in another subnet. There is no name server, so their configurations get
// the new addresses.
func (w *World) Renumber() (err error) {
	old := w.subnet()
	w.renumbered++

	var seeds []string
	for _, m := range slices.Backward(w.Machines) {
		m.ShutDown()
		defer m.Start()

		m.Address = strings.Replace(m.Address, old, w.subnet(), 1)
		if m.Host == m.Name {
			err = errors.Join(err, ip("", "link del "+m.Name, "netns del "+m.Name), m.connect())
		}
		if m.Role == Manager {
			seeds = append(seeds, m.Address+":7444")
		}
	}

	for _, m := range w.Machines {
		if m.Role == SesamServer {
			continue
		}

		config, failure := os.ReadFile(m.Config())
		text := strings.ReplaceAll(seedsSetting.ReplaceAllString(string(config), ""), old, w.subnet())
		text = "seeds: [" + strings.Join(seeds, ", ") + "]\n" + text
		err = errors.Join(err, failure, os.WriteFile(m.Config(), []byte(text), 0o600))
	}

	return err
}
