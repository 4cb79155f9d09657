package service

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/config"
)

func TestExplain(t *testing.T) {
	c := config.Config{DataDir: "/data"}
	c.Storage.Dir = "/disk"
	for _, test := range []struct {
		path  string
		cause error
		want  string
	}{
		{"/data/lock", syscall.EACCES, "to whom /data and all files in it must belong"},
		{"/disk/ledger", syscall.EPERM, "to whom /disk and all files in it must belong"},
		{"/database/lock", syscall.EACCES, "who needs the right to do this"},
		{"/data", syscall.EROFS, "ReadWritePaths=/data "},
		{"/disk/blobs/1", syscall.ENOSPC, "free some space"},
		{"/data/lock", syscall.EIO, ""},
	} {
		err := fmt.Errorf("storage: %w", &fs.PathError{Op: "open", Path: test.path, Err: test.cause})
		got := withRemedy(c, err)
		text := strings.TrimPrefix(got.Error(), err.Error())
		if !errors.Is(got, test.cause) || !strings.Contains(text, test.want) || test.want == "" && text != "" {
			t.Errorf("%v is explained as %q, want %q", err, text, test.want)
		}
	}

	other := errors.New("other")
	if withRemedy(c, other) != other || withRemedy(c, nil) != nil {
		t.Error("an error without a file was changed")
	}
}
