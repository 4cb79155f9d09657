package storedfiles

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

const startTimeout = 5 * time.Second

// noteDamage returns err. If that says that a backup is damaged, it starts a verification, at most
// one an hour: a download leaves no trace in the state, so the client would stay protected.
func (f *Files) noteDamage(s backend.Stored, err error) error {
	if err == nil || s.Backup == "" || s.Repository.AsOf != 0 || !fsm.CauseOf(err).IsDamage() {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()

	id := sha256.Sum256(fmt.Append(nil, s.Backup, f.now().Unix()/3600))
	_, _ = f.cluster.Apply(ctx, "plan:verify", &command.CreateJob{ // the user needs the first error
		ID:      fmt.Sprintf("%x", id[:13]),
		Kind:    fsm.VerifyJob,
		Backup:  s.Backup,
		Percent: 100,
	})

	return err
}

// Read implements [io.Reader].
func (o *openFile) Read(p []byte) (int, error) {
	n, err := o.ReadSeekCloser.Read(p)
	o.ctx.stopWatching() // opening may not have asked the storage
	return n, o.noteDamage(o.ctx.withCause(err))
}
