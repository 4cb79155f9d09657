package fsm_test

import (
	"path"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

// neighbours returns a state in which clients a and b have one task each. A task is given as its path, followed by
// the target that it has seen, if any.
func neighbours(t *testing.T, a, b string) *fsm.Tables {
	env := fsmtest.New(t)
	tasks := table.New(fsm.TaskSchema)

	for client, given := range map[string]string{"a": a, "b": b} {
		repository := fsm.NewRepository{ID: client, Password: []byte("x")}
		env.MustApply("system:test", &command.CreateClient{ID: client, Name: client, Repository: repository})

		p, target, hasSeen := strings.Cut(given, " ")
		task := &fsm.Task{ID: client, Client: client, Source: fsm.Source{Paths: []string{p}}}
		task.Name = client
		if hasSeen {
			task.Resolved = fsm.ResolvedPaths{{Path: p, Target: target}}
		}

		tasks.Set(task)
	}

	tables := *env.View().Tables
	tables.Tasks = tasks

	return &tables
}

func escapesTo(tables *fsm.Tables, target string) bool {
	task, _ := tables.Tasks.Get("a")
	link := fsm.ResolvedPath{Path: task.Source.Paths[0], Target: target}

	return tables.Escapes(&fsm.Backup{Task: "a", Client: "a"}, &fsm.Node{}, link, fsm.LinkEvidence{})
}

func TestNextDeploymentOfNeighbourIsKeptFromLinks(t *testing.T) {
	deployments := [][2]string{
		{"blog-1", "blog-2"}, {"41", "42"}, {"app-1.2", "app-1.2.1"}, {"v1.9", "v2"}, {"blue", "green"},
		{"app-1.2.3", "app-1.3.0-rc1"}, {"app-3f9a1c2", "app-b77e0d4"}, {"3f9a1c2", "b77e0d4"}, {"3f9a1c2", "deadbee"},
		{"release-41", "release-41-hotfix"}, {"2026-12-31", "2027-01-04"}, {"shop-eu-1", "shop-eu-2"},
		{"blue/public", "green/public"}, {"41/web/public", "42/web/public"}, {"app-1.2/html5", "app-1.3/html5"},
		{"blog-1", "shop-api-1"},
	}

	for _, folder := range []string{"/srv", "/srv/sites", "/srv/releases", "/opt/b"} {
		for _, names := range deployments {
			b, next := "/srv/b "+path.Join(folder, names[0]), path.Join(folder, names[1])
			beside := path.Join(folder, "shop-1")

			dated := path.Join(folder, "2027-01-02")

			for _, a := range []string{"/srv/a", "/nas/a/www", "/srv/a " + beside, "/srv/a " + dated, folder + "/a"} {
				if !escapesTo(neighbours(t, a, b), next) {
					t.Errorf("a has %q and b has %q: a's link may lead to %s", a, b, next)
				}
			}
		}
	}
}

func TestNearnessDoesNotTakeNeighboursDeployment(t *testing.T) {
	for name, test := range map[string]struct{ a, b, next string }{
		"both move":     {"/www/a /srv/green/a", "/www/b /srv/blue/b", "/srv/green/b"},
		"another disk":  {"/www/a /mnt/disk2/a", "/www/b /mnt/disk1/b", "/mnt/disk2/b"},
		"one release":   {"/srv/a /srv/releases/42/a", "/srv/b /srv/releases/41/b", "/srv/releases/42/b"},
		"no backup":     {"/srv/a/current /srv/releases/a1", "/srv/b/current", "/srv/releases/b1"},
		"no link":       {"/srv/a/current /srv/releases/a1", "/srv/releases/b1 /srv/releases/b1", "/srv/releases/b2"},
		"a link within": {"/srv/a/current /srv/releases/a1", "/srv/b /srv/b", "/srv/releases/b1"},
		"a parent":      {"/srv", "/srv/b/current /srv/b/releases/1", "/srv/b/releases/2"},
	} {
		if !escapesTo(neighbours(t, test.a, test.b), test.next) {
			t.Errorf("%s: the link may lead to %s", name, test.next)
		}
	}
}

func TestOwnDeploymentsBesideNeighbour(t *testing.T) {
	for name, test := range map[string]struct{ a, b, next string }{
		"a folder each":      {"/w/a /w/a-releases/41", "/w/b /w/b-releases/7", "/w/a-releases/42"},
		"a name each":        {"/srv/a /srv/releases/shop-1", "/srv/b /srv/releases/blog-1", "/srv/releases/shop-2"},
		"named like links":   {"/opt/shop", "/opt/blog /opt/blog-3.1", "/opt/shop-1.2"},
		"named like homes":   {"/home/c17/www", "/home/c18/www /data/www/c18", "/data/www/c17"},
		"below the other":    {"/srv/a/current", "/srv/b /srv/b-data", "/srv/a/releases/1"},
		"within the other":   {"/srv/a /srv/x/releases/1", "/srv/b /srv/b-data", "/srv/x/releases/2"},
		"one link for both":  {"/data/x", "/data/y /mnt/disk-2/y", "/mnt/disk-2/x"},
		"equal last names":   {"/www/a", "/srv/b/public /srv/b/blue/public", "/srv/usb/x"},
		"before a backup":    {"/srv/a/current /srv/a/releases/1", "/srv/b/current", "/srv/a/releases/2"},
		"named after it":     {"/www/shop /data/shop/releases/1", "/www/b /www/b", "/data/shop/releases/2"},
		"beside a plain one": {"/opt/app /opt/app-1.2", "/opt/blog /opt/blog", "/opt/app-1.2.1"},
	} {
		if escapesTo(neighbours(t, test.a, test.b), test.next) {
			t.Errorf("%s: the link may not lead to %s", name, test.next)
		}
	}
}

func TestOwnersTellSitesApart(t *testing.T) {
	tables := neighbours(t, "/www/a.example/web", "/www/b.example/web /www/clients/web1/web")
	b, _ := tables.Tasks.Get("b")
	b.Resolved[0].Owner = 1002

	for owner, escapes := range map[uint32]bool{1001: false, 1002: true, 0: true} {
		link := fsm.ResolvedPath{Path: "/www/a.example/web", Target: "/www/clients/web2/web", Owner: owner}
		got := tables.Escapes(&fsm.Backup{Task: "a", Client: "a"}, &fsm.Node{}, link, fsm.LinkEvidence{})
		if got != escapes {
			t.Errorf("owner %d: got %v, want %v", owner, got, escapes)
		}
	}
}
