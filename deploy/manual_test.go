package deploy_test

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
)

// gridSecrets has the hosts of the manual's grid, with the secret that each needs.
var gridSecrets = map[string]string{
	"manager-1": "manager.secret",
	"manager-2": "manager.secret",
	"manager-3": "manager.secret",
	"storage-1": "agent.secret",
	"storage-2": "agent.secret",
	"backup-1":  "agent.secret",
}

var (
	codeBlock    = regexp.MustCompile("(?s)```sh\n(?:# on ([^\n]*)\n)?(.*?)```")
	hereDocument = regexp.MustCompile(`(?s)<<END\n.*?\nEND`)
	commandEnd   = regexp.MustCompile(`\n|;|&&|\|`)
)

// manual runs the commands of the page on installations word for word.
type manual struct {
	t           *testing.T
	page        string
	hosts       map[string]*host
	workstation *host
	typed       map[string]int // the number of commands, by host
}

func readManual(t *testing.T) *manual {
	t.Helper()
	page, err := os.ReadFile("../docs/start/large-grid.md")
	if err != nil {
		t.Fatal(err)
	}

	otherWays, err := os.ReadFile("../docs/tasks/deployment.md")
	if err != nil {
		t.Fatal(err)
	}

	return &manual{t: t, page: string(page) + string(otherWays), typed: make(map[string]int)}
}

// newManual starts the bare hosts of the page, and further ones.
func newManual(t *testing.T, further ...string) *manual {
	t.Helper()
	m := readManual(t)
	m.hosts = newHosts(t, slices.Concat(slices.Sorted(maps.Keys(gridSecrets)), []string{"workstation"}, further)...)
	m.workstation = m.hosts["workstation"]

	return m
}

// block is a block of commands, with the hosts that its first line names.
type block struct {
	hosts    []string
	commands string
}

// blocks returns the blocks of a section.
func (m *manual) blocks(section string) (all []block) {
	m.t.Helper()
	_, text, _ := strings.Cut(m.page, "\n## "+section+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	for _, found := range codeBlock.FindAllStringSubmatch(text, -1) {
		b := block{strings.Fields(strings.ReplaceAll(found[1], " and ", " ")), found[2]}
		if found[1] == "every host" {
			b.hosts = slices.Collect(maps.Keys(m.hosts))
		}
		all = append(all, b)
	}

	if len(all) == 0 {
		m.t.Fatalf("the page has no commands under %q", section)
	}

	return all
}

// follow runs the blocks of sections on their hosts.
func (m *manual) follow(sections ...string) {
	m.t.Helper()
	for _, section := range sections {
		for _, b := range m.blocks(section) {
			var group errgroup.Group
			for _, name := range b.hosts {
				m.typed[name] += len(commandEnd.FindAllString(hereDocument.ReplaceAllString(b.commands, ""), -1))
				group.Go(func() error {
					_, err := m.hosts[name].run(b.commands, "")
					return err
				})
			}

			if err := group.Wait(); err != nil {
				m.t.Fatalf("%s: %v", section, err)
			}
		}
	}
}

// logIn logs in on the workstation, and waits for the nodes as the page says.
func (m *manual) logIn() {
	m.t.Helper()
	m.follow("Log in")
	m.workstation.awaitOnline(len(gridSecrets))
}
