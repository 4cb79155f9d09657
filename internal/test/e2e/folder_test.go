package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"bcm/pki"
)

// folderOf asks one manager to list a folder of a node. It returns the names in it.
func (g *testGrid) folderOf(manager, node, path string) (names []string, err error) {
	var out struct{ Items []struct{ Name string } }
	route := "/v1/nodes/" + node + "/files?path=" + url.QueryEscape(path)
	err = g.callOne(g.monitor.ctx, manager, pki.NewID(), http.MethodGet, route, nil, &out)

	for _, i := range out.Items {
		names = append(names, i.Name)
	}

	return names, err
}

// Every manager lists the folders of every backup manager, whichever managers these talk to.
func testFolders(t *testing.T, g *testGrid, source string) {
	for _, m := range g.file.Managers {
		for _, node := range []string{"backup-1", "backup-2"} {
			g.eventually(m.Name+" lists a folder of "+node, func() error {
				names, err := g.folderOf(m.URL, node, source)
				if err == nil && len(names) == 0 {
					t.Errorf("%s on %s: got an empty folder, want the files of %s", node, m.Name, source)
				}

				return err
			})
		}
	}

	dir := g.member("storage-1").DataDir
	names, err := g.folderOf(g.file.Managers[0].URL, "backup-1", dir)
	if err != nil || len(names) > 0 {
		t.Errorf("the data directory of a node is listed: %v, %v", names, err)
	}
}

// A node that dies while a user browses it is named in the answer.
func testFolderOfDeadNode(t *testing.T, g *testGrid, source string) {
	const node = "backup-1"
	g.kill(node)
	defer g.restart(node)

	_, err := g.folderOf(g.file.Managers[0].URL, node, source)
	p, ok := errors.AsType[*problem](err)
	if !ok || !strings.Contains(p.Detail, node) {
		t.Errorf("got %v, want a problem that names %s", err, node)
	}

	g.eventually("the node is offline", func() error {
		_, err := g.folderOf(g.file.Managers[0].URL, node, source)
		if err == nil || !strings.Contains(err.Error(), "is offline") {
			return fmt.Errorf("the answer is %w", err)
		}
		return nil
	})
}
