package mounttable

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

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

func TestSharingDisk(t *testing.T) {
	mounts := Parse(`1 0 0:1 / / rw - ext4 /dev/sda1 rw
2 1 0:2 / /data rw - xfs /dev/sdb1 rw
3 1 0:3 / /usb rw - ext4 /dev/sdc1 rw
4 1 0:4 / /srv/app rw - overlay overlay rw,lowerdir=/opt/base:/usb/old\040app,upperdir=/data/up,workdir=/data/w
5 1 0:5 / /backups rw - btrfs /dev/loop0 rw
6 1 0:6 / /guest rw - ext4 /dev/loop12p1 rw
7 1 0:7 / /snap/core ro - squashfs /dev/loop2 ro
8 1 0:8 / /inner rw - ext4 /dev/loop3 rw
9 1 0:9 / /hidden rw - ext4 /dev/loop4 rw
`)
	setImageFiles(t, map[string]string{
		"loop0":  "/data/backups.img",
		"loop12": "/data/guest.img",
		"loop2":  "/var/lib/core.snap",
		"loop3":  "/guest/inner.img",
		"loop4":  "/hidden/below-its-own-mount.img",
	})

	for path, want := range map[string][]uint64{
		"/etc":     {1},
		"/usb":     {3},
		"/data":    {2, 5, 6, 8},
		"/inner":   {2, 5, 6, 8},
		"/srv/app": {1, 2, 3, 4, 5, 6, 8},
		"/hidden":  {9},
	} {
		if got := SharingDisk(mounts, path); !slices.Equal(got, want) {
			t.Errorf("%s: got the devices %v, want %v", path, got, want)
		}
	}
}

func setImageFiles(t *testing.T, files map[string]string) {
	t.Helper()

	kernels := blockDevices
	t.Cleanup(func() { blockDevices = kernels })
	blockDevices = t.TempDir()

	for device, file := range files {
		dir := filepath.Join(blockDevices, device, "loop")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "backing_file"), []byte(file+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
