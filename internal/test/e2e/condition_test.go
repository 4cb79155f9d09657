package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// scene is the real API before a state that the test writes, in which the task "files" has the backup b1.
type scene struct {
	*resttest.Env
	t   *testing.T
	cli *clitest.Harness
}

// listedFiles gives each backup a folder with some numbered files.
type listedFiles struct {
	resttest.FakeFiles
	count      int
	beforePage func(ctx context.Context) // except the first; may be nil
}

func (f listedFiles) List(
	ctx context.Context, _ backend.Stored, _ string, page backend.FilePage,
) (list backend.FileListing, _ error) {
	if page.From == "" {
		list.Files = []backend.File{{Name: ".", Path: "/", Inode: &backend.Inode{Mode: syscall.S_IFDIR | 0o755}}}
	} else if f.beforePage != nil {
		f.beforePage(ctx)
	}

	for _, file := range resttest.NumberedFiles()[:f.count] {
		file.Path, file.Inode = "/"+file.Name, &backend.Inode{Mode: syscall.S_IFREG}
		if len(list.Files) == page.Limit {
			list.Next = file.Name
			break
		}
		if file.Name >= page.From {
			list.Files = append(list.Files, file)
		}
	}

	return list, nil
}

func newScene(t *testing.T, files listedFiles) *scene {
	s := &scene{resttest.Populated(t), t, clitest.New(t)}
	s.API.Files = files
	s.cli.Handler, s.cli.Env["BCM_TOKEN"] = s.API.Handler(), s.Token
	s.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})

	return s
}

func (s *scene) mount(args ...string) (string, *process) {
	needFUSE(s.t)
	g, dir := &testGrid{t: s.t, bin: binary(s.t), monitor: newMonitor(s.t)}, s.t.TempDir()

	return dir, g.mount(dir,
		append(args, "--addr", s.cli.Server.URL, "--cacert", s.cli.Env["BCM_CACERT"], "--token", s.Token)...)
}

// backUp makes the backup "newer".
func (s *scene) backUp(files int64, proved bool, lacks ...fsm.Omission) *fsm.Backup {
	s.Tick(time.Minute)
	s.StartBackup(s.t, "newer", "t1")
	s.Must(s.t, "node:n1", &command.FinishBackup{ID: "newer", Attempt: 1, Outcome: fsm.Outcome{
		Status:    fsm.Succeeded,
		Snapshot:  "snap-newer",
		Stats:     fsm.Stats{Files: files},
		Proved:    proved,
		Omissions: lacks,
	}})

	b, _ := s.Current().Backups.Get("newer")
	return b
}

// read runs a verification or a scrub of the repository, or another job for the backup "newer".
func (s *scene) read(kind fsm.JobKind, percent int, out fsm.Outcome) {
	job := &command.CreateJob{ID: fmt.Sprint("job", s.Current().Index), Kind: kind, Backup: "newer"}
	switch kind {
	case fsm.VerifyJob:
		job.Backup, job.Repository = "", "r1"
		job.Percent = percent
	case fsm.ScrubJob:
		job.Backup, job.Repository = "", "r1"
		job.Node = "n2"
	case fsm.RestoreJob:
		job.Node, job.Restore.Target = "n1", "/srv/restored"
	}

	node := cmp.Or(job.Node, "n1")
	s.Tick(time.Second)
	s.Must(s.t, "user:admin", job)
	s.Must(s.t, "plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: node})
	s.Must(s.t, "node:"+node, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: out})
}

// conditionScenes returns ways to each condition. The first word of a name is the condition.
func conditionScenes() map[string]func(*scene) {
	damage := fsm.Outcome{Status: fsm.Failed, Error: "repository damaged", DamagedSnapshots: []string{"snap-newer"}}
	foundBy := func(kind fsm.JobKind, thenPassed ...int) func(*scene) {
		return func(s *scene) {
			s.backUp(20, true)
			s.read(kind, 100, damage)
			s.read(fsm.ScrubJob, 0, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}})
			for _, percent := range thenPassed {
				s.read(fsm.VerifyJob, percent, fsm.Outcome{Status: fsm.Succeeded})
			}
		}
	}

	return map[string]func(*scene){
		"intact":                    func(s *scene) { s.backUp(20, true) },
		"intact again":              foundBy(fsm.RestoreJob, 100),
		"unchecked":                 func(s *scene) { s.backUp(20, false) },
		"damaged in a verification": foundBy(fsm.VerifyJob),
		"damaged in a restore":      foundBy(fsm.RestoreJob),
		"damaged despite a sample":  foundBy(fsm.VerifyJob, 10),
		"suspicious":                func(s *scene) { s.backUp(1, true) },
		"incomplete":                func(s *scene) { s.backUp(20, true, fsm.Omission{Path: "/srv/data/a"}) },
		"unchecked after a loss": func(s *scene) {
			s.backUp(20, true)
			s.read(fsm.ScrubJob, 0, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9, Lost: 1}})
		},
		"drill_failed": func(s *scene) {
			s.backUp(20, true)
			s.read(fsm.DrillJob, 0, fsm.Outcome{Status: fsm.Failed, Error: "a file differs"})
		},

		// These write the rows. The tests of clones, repairs and lost disks take the long way.
		"disputed": func(s *scene) { s.backUp(1, true).Disputed = true },
		"given_up": func(s *scene) { s.backUp(20, true).GivenUp = true },
		"unchecked on a suspect storage": func(s *scene) {
			b := s.backUp(20, true)
			for c := range s.Current().RepositoryCopies.By("repository", b.Repository) {
				c.Suspect = true
			}
		},
		"stranded": func(s *scene) {
			b := s.backUp(20, true)
			s.Admit(s.t, "away", "away", fsm.RoleStorage)
			s.Must(s.t, "node:away", &command.LeaveNode{ID: "away"})
			s.Must(s.t, "user:admin", fsmtest.NewRepository(b.Client, "former"))

			c, _ := s.Current().Clients.Get(b.Client)
			r, _ := s.Current().Repositories.Get("former")
			c.Repository, c.Former = b.Repository, []string{r.ID}
			b.Repository, r.Storages = r.ID, []string{"away"}
		},
		"lost": func(s *scene) { s.lose(s.backUp(20, true)) },
		"off_site": func(s *scene) {
			b := s.backUp(20, true)
			s.Admit(s.t, "usb", "usb", fsm.RoleStorage)
			s.Must(s.t, "node:usb", &command.ReportNode{
				ID:          "usb",
				Understands: fsm.Version,
				Disk:        fsm.DiskReport{IsRemovable: true, Mount: 1, IsOpen: true},
			})

			usage := []fsm.UsageReport{{Repository: b.Repository, Blobs: 9}}
			s.Must(s.t, "node:usb", &command.ReportUsage{Reports: usage})
			s.Current().UsageOf(b.Repository, "usb").HeldUntil = b.FinishedAt + 1
			s.lose(b)
		},
	}
}

func (s *scene) lose(b *fsm.Backup) {
	r, _ := s.Current().Repositories.Get(b.Repository)
	r.LostFrom, r.LostTo = b.FinishedAt-1, b.FinishedAt
	r.LostAt = b.FinishedAt + 2
}

func TestAllPlacesAgreeOnACondition(t *testing.T) {
	var answers map[string]backupapi.ConditionFields // the console's test shows these
	data, err := os.ReadFile("../../../ui/test/conditions.json")
	check(t, err)
	check(t, json.Unmarshal(data, &answers))

	untested := fsm.ConditionNames()
	for title, prepare := range conditionScenes() {
		name, _, _ := strings.Cut(title, " ")
		untested = slices.DeleteFunc(untested, func(other string) bool { return other == name })

		t.Run(title, func(t *testing.T) {
			s := newScene(t, listedFiles{})
			prepare(s)
			s.wantShown(name, answers[name])
			s.wantChosen(name, answers[name])
			s.wantReported(name, answers[name])
			s.wantMounted(name, answers[name])
		})
	}

	if len(untested) > 0 {
		t.Errorf("no scene has the conditions %q", untested)
	}
}

func (s *scene) wantIn(text, part string, want bool) {
	s.t.Helper()
	if strings.Contains(text, part) != want {
		s.t.Errorf("must have %q: %v; got\n%s", part, want, text)
	}
}

func (s *scene) run(line string) clitest.Result { return s.cli.Run(strings.Fields(line)...) }

func (s *scene) wantShown(name string, want backupapi.ConditionFields) {
	var got backupapi.ConditionFields
	check(s.t, json.Unmarshal(s.Ask(s.t, "GET", "/v1/backups/newer", "").Body.Bytes(), &got))
	if !reflect.DeepEqual(got, want) {
		s.t.Errorf("the API says %+v, want %+v", got, want)
	}

	row, shown := s.run("backup list --search newer").Out, s.run("backup show newer").Out
	for _, other := range fsm.ConditionNames() {
		s.wantIn(s.run("backup list -q --condition "+other).Out, "newer\n", other == name || other == want.Condition)
		s.wantIn(row, strings.ReplaceAll(other, "_", " "), other == name && name != "intact")
	}

	s.wantIn(shown, want.ConditionText, true)
	b, _ := s.Current().Backups.Get("newer")
	s.wantIn(shown, "Proved", want.Usable && b.ProvedAt != 0)
	s.wantIn(s.Ask(s.t, "GET", "/v1/backups?usable=true", "").Body.String(), `"newer"`, want.Usable)

	isBroken := !fsm.Integrity(want.Condition).IsRestorable()
	protection, alerts := s.run("protection list --json").Out, s.Ask(s.t, "GET", "/v1/alerts", "").Body.String()
	s.wantIn(protection, `"protected"`, name == "intact")
	s.wantIn(protection, "is lost or damaged", isBroken)
	s.wantIn(strings.ReplaceAll(alerts, "backup_unreadable", "backups_damaged"), "backups_damaged", name == "damaged")
	s.wantIn(alerts, "backups_lost", name == "lost" || name == "off_site")
}

func (s *scene) wantChosen(name string, want backupapi.ConditionFields) {
	const restore = "restore --json --wait=false --node n1 --target /srv/restored"

	s.wantIn(s.Current().GoodBackups("t1")[0].ID, "newer", want.Usable) // for drills and the retention
	for _, verb := range []string{restore, "diff --json", "files", "download -o -"} {
		got := s.run("backup " + verb + " files")
		s.wantIn(got.Err, "using backup b1", !want.Usable)
		s.wantIn(got.Err, "backup newer "+want.ConditionText, name != "intact" && name != "unchecked")
		if strings.Contains(verb, "--json") {
			isRefused := name == "suspicious" && verb == restore
			s.wantIn(got.Out, `"newer"`, want.Usable && !isRefused)
		}
	}
}

func (s *scene) wantMounted(name string, want backupapi.ConditionFields) {
	isFine := name == "intact" || name == "unchecked"
	_, p := s.mount("files")
	s.wantIn(p.log(), "backup newer of", want.Usable)
	s.wantIn(p.log(), "warning: ", !isFine)

	dir, p := s.mount("--client", "c1")
	folders, err := os.ReadDir(dir + "/files")
	check(s.t, err)
	latest, err := os.Readlink(dir + "/files/latest")
	check(s.t, err)

	isPassedOver := !isFine && name != "incomplete"
	isHidden := slices.Contains([]string{"lost", "stranded", "off_site"}, name)
	s.wantIn(fmt.Sprint(folders), "Z-"+name, !isFine && !isHidden)
	s.wantIn(latest, folders[0].Name(), isPassedOver)
	s.wantIn(p.log(), "passes over backup newer", isPassedOver)
	s.wantIn(p.log(), "warning: ", !isFine)
}

func (s *scene) wantReported(name string, want backupapi.ConditionFields) {
	report := "report --month " + s.Clock().UTC().Format(fsm.MonthLayout)
	for _, form := range []string{"", " --html", " --json"} {
		s.wantIn(s.run(report+form).Out, "1 unusable backup: newer ("+strings.ReplaceAll(name, "_", " "), !want.Usable)
	}
	s.wantIn(s.run(report+" --csv").Out, ",1,newer", !want.Usable)

	s.Tick(time.Second)
	for _, path := range []string{"/files?name=a", "/clients/c1/files?name=a", "/clients/c1/history?path=/a.txt"} {
		answer := s.Ask(s.t, "GET", "/v1"+path, "")
		isOffered := strings.Contains(answer.Body.String(), `"newer"`)
		if name == "damaged" || isOffered {
			s.wantIn(answer.Header().Get("Bcm-Notice"), "backup newer", !want.Usable)
		}
	}
}
