package mounttable

import "testing"

func TestOverlayIsHeldByItsUpperFolder(t *testing.T) {
	mounts := Parse(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:17 / /data rw - xfs /dev/sdb1 rw
3 1 0:50 / /srv/app rw - overlay overlay rw,lowerdir=/opt/app,upperdir=/data/up,workdir=/data/work
`)

	for path, want := range map[string]string{"/srv/app/file": "/data", "/srv/application": "/", "/data": "/data"} {
		if got := Holding(mounts, path).Point; got != want {
			t.Errorf("%s: got the mount %s, want %s", path, got, want)
		}
	}
}
