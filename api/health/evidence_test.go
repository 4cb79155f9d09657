package health_test

import (
	"context"
	"io"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// damagedFiles has backups whose files can't be opened.
type damagedFiles struct{ resttest.FakeFiles }

func (damagedFiles) Open(context.Context, backend.Stored, string) (io.ReadSeekCloser, backend.File, error) {
	return nil, backend.File{}, fsm.WithCause(fsm.CauseDamage, fsm.Errorf(fsm.Unavailable, "the backup cannot be read"))
}

func TestDownloadOfDamagedDataStartsOneVerification(t *testing.T) {
	env := newProvedEnv(t)
	env.Rebuild(t, rest.Config{
		Cluster: env.SoloCluster,
		Key:     env.Key,
		Now:     env.Clock,
		Files:   damagedFiles{},
	})

	for range 2 {
		env.Want(t, 503, "GET", "/v1/backups/b3/files/content?path=/a", "")
	}
	if n := env.Current().Jobs.Count("backup", "b3"); n != 1 {
		t.Errorf("got %d jobs, want one", n)
	}
}

func TestNothingIsOnlineWithoutLeader(t *testing.T) {
	env := newProvedEnv(t)
	for _, leader := range []string{"m1", ""} {
		env.ClusterStatus.Leader = leader
		env.Mentions(t, "/v1/nodes", `"status":"online"`, leader != "")
		env.Mentions(t, "/v1/stats", `"status":"online"`, leader != "")
		env.Mentions(t, "/metrics", `bcm_node_up{mode="active",node="storage-1"} 1`, leader != "")
	}
}

func TestSharedDiskCountsOnce(t *testing.T) {
	env := newProvedEnv(t)
	for id, disk := range map[string]uint64{"s3": 7, "s4": 7, "s5": 0, "s6": 0} {
		env.Admit(t, id, id, fsm.RoleStorage)
		env.Must(t, "node:"+id, &command.ReportNode{
			ID:          id,
			Understands: fsm.Version,
			Capacity: fsm.Capacity{
				Total:  100,
				Used:   10,
				Free:   5,
				DiskID: disk,
			},
		})
	}

	env.Mentions(t, "/v1/stats", `"storage":{"used":40,"capacity":300,"free":15,`, true)
}

func TestWrongClockHasAMetric(t *testing.T) {
	env := resttest.New(t)
	env.ClockOffsets = map[string]time.Duration{"m1": -10 * time.Minute}
	env.Mentions(t, "/metrics", `bcm_node_clock_offset_seconds{node="manager-1"} -600`, true)
}
