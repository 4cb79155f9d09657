package vm

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/digitalocean/go-libvirt"
	"github.com/digitalocean/go-libvirt/socket/dialers"

	"bcm/internal/dial"
)

// domain is a machine, with a connection to its libvirt.
type domain struct {
	libvirt.Domain
	api          *libvirt.Libvirt
	isSession    bool // it belongs to a user, not to the system
	daemonSocket string
	close        func()
}

// connect finds a machine where virsh would. Calls fail when ctx has ended.
func connect(ctx context.Context, name string) (*domain, error) {
	uri, err := url.Parse(cmp.Or(os.Getenv("LIBVIRT_DEFAULT_URI"), "qemu:///system"))
	if err != nil || uri.Host != "" {
		return nil, errors.New("the agent's LIBVIRT_DEFAULT_URI must name its own machine, as qemu:///system does")
	}

	d := &domain{isSession: uri.Path == "/session"}
	d.daemonSocket = cmp.Or(uri.Query().Get("socket"), usualSocket(d.isSession))
	conn, err := dial.Context(ctx, "unix", d.daemonSocket)
	if err != nil {
		return nil, fmt.Errorf("libvirt doesn't answer (%w); the task needs an agent that runs as root on the "+
			"machine's host, and there: systemctl start libvirtd", err)
	}

	stop := context.AfterFunc(ctx, func() { conn.Close() })
	d.api = libvirt.NewWithDialer(dialers.NewAlreadyConnected(conn))
	d.close = func() {
		_ = d.api.Disconnect() // nothing depends on the goodbye
		stop()
		conn.Close()
	}

	if err = d.api.ConnectToURI(libvirt.RemoteURI(uri)); err != nil {
		err = fmt.Errorf("libvirt refuses the agent (%w); run it as root", err)
	} else if d.Domain, err = d.api.DomainLookupByName(name); libvirt.IsNotFound(err) {
		err = fmt.Errorf("%w; virsh list --all shows the machines of the node", err)
	}
	if err != nil {
		d.close()
		return nil, err
	}

	return d, nil
}

// usualSocket prefers the daemon for QEMU, which replaces libvirtd on newer systems.
func usualSocket(isSession bool) string {
	dir := "/run/libvirt"
	if isSession {
		dir = cmp.Or(os.Getenv("XDG_RUNTIME_DIR"), os.Getenv("HOME")+"/.cache") + "/libvirt"
	}
	if _, err := os.Stat(dir + "/virtqemud-sock"); err == nil {
		return dir + "/virtqemud-sock"
	}

	return dir + "/libvirt-sock"
}

func (d *domain) uuid() string {
	u := d.UUID
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}

func (d *domain) status() (libvirt.DomainState, error) {
	state, _, err := d.api.DomainGetState(d.Domain, 0)
	return libvirt.DomainState(state), err
}

func (d *domain) tpmFolder() string {
	if !d.isSession {
		return filepath.Join("/var/lib/libvirt/swtpm", d.uuid())
	}

	config, _ := os.UserConfigDir() // without one, the folder is reported as missing
	return filepath.Join(config, "libvirt/qemu/swtpm", d.uuid())
}

// description has the parts of a running machine's XML that matter here.
type description struct {
	Disks []drive `xml:"devices>disk"`
	NVRAM struct {
		Path string `xml:",chardata"`
		layer
	} `xml:"os>nvram"`
	TPM struct {
		Type string `xml:"type,attr"`
	} `xml:"devices>tpm>backend"`
	Security []securityLabel `xml:"seclabel"`
	Channels []channel       `xml:"devices>channel>target"`
}

type channel struct {
	Name  string `xml:"name,attr"`
	State string `xml:"state,attr"`
}

const guestAgentChannel = "org.qemu.guest_agent.0"

// hasGuestAgent is also true if that can't be seen.
func (d *domain) hasGuestAgent() bool {
	desc, err := d.describe()
	return err != nil || slices.ContainsFunc(desc.Channels, func(c channel) bool {
		return c.Name == guestAgentChannel && c.State != "disconnected"
	})
}

// securityLabel says as which user, or with which label of AppArmor or SELinux, QEMU opens the images.
type securityLabel struct {
	XMLName    xml.Name   `xml:"seclabel"`
	Attributes []xml.Attr `xml:",any,attr"`
	Label      string     `xml:"label,omitempty"`
	ImageLabel string     `xml:"imagelabel,omitempty"`
}

type drive struct {
	layer
	Type   string `xml:"type,attr"`
	Device string `xml:"device,attr"`
	Driver struct {
		Format string `xml:"type,attr"`
	} `xml:"driver"`
	Target struct {
		Name string `xml:"dev,attr"`
	} `xml:"target"`
	ReadOnly *struct{} `xml:"readonly"`
	Shared   *struct{} `xml:"shareable"`
	Content  string    `xml:",innerxml"`
}

func (d *drive) isRemovable() bool { return d.Device == "cdrom" || d.Device == "floppy" }

func (d *drive) hasTargetOf(other drive) bool { return d.Target == other.Target }

// layer is an image, or one of its backing files.
type layer struct {
	Source *struct {
		File   string `xml:"file,attr"`
		Device string `xml:"dev,attr"`
	} `xml:"source"`
	Backing *layer `xml:"backingStore"`
}

func (d *domain) describe() (desc description, _ error) {
	text, err := d.api.DomainGetXMLDesc(d.Domain, 0)
	if err == nil {
		err = xml.Unmarshal([]byte(text), &desc)
	}
	return desc, err
}

// fingerprint changes with anything that alters a disk behind the back of its bitmap. It is empty if that can't
// be seen, or if the disk can have no bitmap.
func (d *drive) fingerprint() string {
	if d.Driver.Format != "qcow2" || d.ReadOnly != nil || d.Source == nil {
		return ""
	}

	text := fmt.Sprintf("%q", d.Source.File+d.Source.Device)
	for l := d.Backing; l != nil && l.Source != nil; l = l.Backing {
		var st syscall.Stat_t
		if syscall.Stat(l.Source.File, &st) != nil || st.Mode&syscall.S_IFMT != syscall.S_IFREG {
			return ""
		}
		text += fmt.Sprintf(" %q %d", l.Source.File, st.Ctim.Nano())
	}

	return text
}
