package source

import (
	"testing"
	"time"

	"bcm/internal/mounttable"
)

func TestShareOfMount(t *testing.T) {
	for line, want := range map[string]share{
		"nfs4 nas:/export ro,vers=4.2,hard":             {cacheTime: time.Minute},
		"nfs nas:/export ro,acregmin=600,acregmax=600":  {cacheTime: 10 * time.Minute},
		"nfs4 nas:/export rw,acregmax=0,noac":           {},
		"cifs //nas/share ro,serverino,actimeo=0":       {isSMB: true, mayLackChangeTimes: true},
		"cifs //nas/share ro,nounix":                    {isSMB: true, mayLackChangeTimes: true, inventsInodes: true},
		"fuse.sshfs nas:/ rw,user_id=0":                 {isFUSE: true, mayLackChangeTimes: true, inventsInodes: true},
		"fuse.glusterfs gluster:/volume rw,allow_other": {isFUSE: true},
		"ceph backup@.cephfs=/ rw,name=backup":          {},
	} {
		if got := shareOf(mounttable.Parse("25 1 0:35 / /mnt/nas rw - " + line + "\n")[0]); got != want {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
}
