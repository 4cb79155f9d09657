package fsm_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

func TestLinksThatEscape(t *testing.T) {
	const escapes, stays = true, false

	for _, test := range []struct {
		name, path, before, now string // before is "" at the first backup
		want                    bool
	}{
		{"a folder becomes a link to a neighbour", "/nas/a/www", "/nas/a/www", "/nas/b", escapes},
		{"into the neighbour", "/nas/a/www", "/nas/a/www", "/nas/b/private", escapes},
		{"above the neighbour", "/nas/a/www", "/nas/a/www", "/nas", escapes},
		{"to a folder of nobody", "/nas/a/www", "/nas/a/www", "/home/ada", escapes},
		{"to the client's other task", "/nas/a/www", "/nas/a/www", "/nas/a/mail/www", stays},
		{"a link becomes a folder", "/nas/a/www", "/nas/a/v1", "/nas/a/www", stays},

		{"a deployment", "/srv/app/current", "/srv/app/releases/41", "/srv/app/releases/42", stays},
		{"behind a deployment", "/srv/app/current/up", "/srv/app/releases/41/up", "/srv/app/releases/42/up", stays},
		{"within a release", "/srv/app/current", "/srv/app/releases/41/dist", "/srv/app/releases/42/dist", stays},
		{"releases elsewhere", "/var/www/shop", "/srv/releases/41", "/srv/releases/42", stays},
		{"versions beside the link", "/srv/app/live", "/srv/app/v1.9", "/srv/app/v1.10", stays},
		{"a sibling without a task", "/nas/a/site", "/nas/sites/alpha", "/nas/sites/echo", escapes},
		{"another home", "/home/www", "/home/alice", "/home/bob", escapes},
		{"a known link whose target a neighbour has got", "/nas/a/old", "/nas/b/share", "/nas/b/share", escapes},
		{"all releases", "/srv/app/current", "/srv/app/releases/41", "/srv/app/releases", escapes},
		{"another application", "/srv/app/current", "/srv/app/releases/41", "/srv/crm/releases/41", escapes},
		{"a neighbour as a release", "/srv/www", "/nas/v1", "/nas/b", escapes},
		{"a system folder as a release", "/var/www", "/var/www-1", "/var/lib", escapes},
		{"any top folder as a release", "/data/www", "/srv", "/home", escapes},
		{"behind the administrator's link", "/mnt/x/www", "/vol/mnt/x/www", "/vol/mnt/y/www", escapes},

		{"an ordinary link at first", "/data/a", "", "/mnt/disk-2/a", stays},
		{"a neighbour at first", "/data/a", "", "/nas/b", escapes},
		{"a system folder at first", "/data/a", "", "/etc", escapes},
		{"a system folder's link at first", "/lib", "", "/usr/lib", stays},
	} {
		t.Run(test.name, func(t *testing.T) {
			env := fsmtest.New(t)
			for name, folder := range map[string]string{"a": "/nas/a/mail", "b": "/nas/b"} {
				env.MustApply("system:test",
					&command.CreateClient{ID: name, Name: name,
						Repository: fsm.NewRepository{ID: name, Password: []byte("x")}},
					&command.CreateTask{
						ID:     name,
						Name:   name,
						Client: name,
						Source: fsm.Source{Paths: []string{folder}},
					})
			}

			task := &fsm.Task{ID: "t", Client: "a", Source: fsm.Source{Paths: []string{test.path}}}
			if test.before != "" {
				task.Resolved = fsm.ResolvedPaths{{Path: test.path, Target: test.before}}
			}

			tables := *env.View().Tables
			tables.Tasks = table.New(fsm.TaskSchema)
			for _, other := range append(slices.Collect(env.View().Tasks.All()), task) {
				tables.Tasks.Set(other)
			}

			link := fsm.ResolvedPath{Path: test.path, Target: test.now}
			got := tables.Escapes(&fsm.Backup{Task: "t", Client: "a"}, &fsm.Node{}, link, fsm.LinkEvidence{})
			if got != test.want {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}
