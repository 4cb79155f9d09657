package rival

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"bcm/internal/test/testenv/s3server"
)

// Setup says what a backup program backs up, and where to.
type Setup struct {
	Binary  string
	Tree    string           // to back up
	WorkDir string           // the program's working directory; "" for that of this program
	Dir     string           // for its cache and its repository; each round empties it
	Bucket  *s3server.Bucket // nil for a repository in Dir, the fastest case
}

// Cost is what an operation takes.
type Cost struct {
	CPU      time.Duration // of all processes that move data, except an S3 server
	Wall     time.Duration
	Requests int // to a bucket
}

// empty deletes the files of the last round.
func (s Setup) empty() error { return errors.Join(os.RemoveAll(s.Dir), os.MkdirAll(s.Dir, 0o700)) }

// runTimed runs the program with further environment variables and returns its cost.
func (s Setup) runTimed(ctx context.Context, args []string, env ...string) (Cost, error) {
	if s.Bucket != nil {
		env = append(env, "AWS_ACCESS_KEY_ID="+s.Bucket.AccessKey, "AWS_SECRET_ACCESS_KEY="+s.Bucket.SecretKey)
	}

	cmd := exec.CommandContext(ctx, s.Binary, args...)
	cmd.Dir = s.WorkDir
	cmd.Env = append(os.Environ(), env...)

	var out bytes.Buffer
	cmd.Stderr = &out

	begin := time.Now()
	if err := cmd.Run(); err != nil {
		return Cost{}, fmt.Errorf("%q: %w\n%s", cmd.Args, err, &out)
	}

	return Cost{CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), Wall: time.Since(begin)}, nil
}
