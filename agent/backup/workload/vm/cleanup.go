package vm

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/digitalocean/go-libvirt"

	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// journal says what a backup has done to a machine. libvirt keeps it for as long as that runs, so any process can
// undo it, and none undoes what somebody else has done.
type journal struct {
	Frozen bool `xml:"frozen,attr"`
}

var journalNamespace = libvirt.OptString{"urn:bcm:backup"}

func (d *domain) writeJournal(j journal) error {
	var text libvirt.OptString
	if j.Frozen {
		text = append(text, "<journal frozen='true'/>")
	}

	return d.api.DomainSetMetadata(d.Domain, int32(libvirt.DomainMetadataElement), text,
		libvirt.OptString{"bcm"}, journalNamespace, libvirt.DomainAffectLive)
}

func (d *domain) readJournal() (j journal, _ error) {
	text, err := d.api.DomainGetMetadata(d.Domain, int32(libvirt.DomainMetadataElement),
		journalNamespace, libvirt.DomainAffectLive)
	if err == nil {
		err = xml.Unmarshal([]byte(text), &j)
	}

	return j, ignore(err, libvirt.ErrNoDomainMetadata)
}

func hasCode(err error, code libvirt.ErrorNumber) bool {
	e, ok := errors.AsType[libvirt.Error](err)
	return ok && e.Code == uint32(code)
}

func ignore(err error, code libvirt.ErrorNumber) error {
	if hasCode(err, code) {
		return nil
	}
	return err
}

// lock waits until no other backup on this host uses the machine. The kernel ends the lock with its process.
func (d *domain) lock(ctx context.Context) (io.Closer, error) {
	defer stall.Of(ctx).Await(stall.Cause{Text: "another backup of " + d.Name + " is running", Planned: true})()

	for {
		lock, err := new(net.ListenConfig).Listen(ctx, "unix", "@"+d.lockName())
		if !errors.Is(err, syscall.EADDRINUSE) {
			return lock, err
		}
		if err := backoff.Sleep(ctx, time.Second/4); err != nil {
			return nil, err
		}
	}
}

// CleanUp implements [workload.Kind].
func CleanUp(ctx context.Context, s fsm.Source) error {
	return withDomain(ctx, s.VM, func(ctx context.Context, d *domain) error {
		lock, err := d.lock(ctx)
		if err != nil {
			return err
		}
		defer lock.Close()

		return d.cleanUp()
	})
}

// withDomain calls undo with a new connection, even if ctx has ended. A machine that is gone has left only its
// scratch files.
func withDomain(ctx context.Context, name string, undo func(context.Context, *domain) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()

	d, err := connect(ctx, name)
	if hasCode(err, libvirt.ErrNoDomain) {
		return removeFolders(scratchPrefix(name))
	}
	if err != nil {
		return err
	}
	defer d.close()

	return undo(ctx, d)
}

// cleanUp undoes all that a backup has done to the machine. The caller holds the lock.
func (d *domain) cleanUp() error {
	state, err := d.status()
	if err != nil {
		return err
	}
	if state == libvirt.DomainShutoff {
		return d.removeScratch()
	}

	_, thawErr := d.thaw()
	if err = d.endJob(); err == nil {
		err = d.removeScratch()
	}

	return errors.Join(thawErr, err)
}

// thaw returns the number of file systems that a backup had frozen. That is 0 if the guest has no agent.
func (d *domain) thaw() (int32, error) {
	j, err := d.readJournal()
	if err != nil || !j.Frozen {
		return 0, err
	}

	thawed, err := d.api.DomainFsthaw(d.Domain, nil, 0)
	if err != nil && d.hasGuestAgent() { // an agent ends only with its guest
		return 0, fmt.Errorf("the guest may still be frozen (%w); run: virsh domfsthaw %s", err, d.Name)
	}

	return thawed, d.writeJournal(journal{})
}

// endJob aborts a job of bcm, which is its normal end.
func (d *domain) endJob() error {
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		job, err := d.api.DomainBackupGetXMLDesc(d.Domain, 0)
		isOurs := strings.Contains(job, scratchPrefix(d.Name)) || strings.Contains(job, d.lockName())
		if err != nil || !isOurs {
			return ignore(err, libvirt.ErrNoDomainBackup)
		}

		// It returns before the job has ended, and fails if that has just happened.
		if err := d.api.DomainAbortJob(d.Domain); time.Now().After(deadline) {
			return errors.Join(err, errors.New("the job in libvirt doesn't end; run: virsh domjobabort "+d.Name))
		}
	}
}
