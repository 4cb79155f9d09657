package accessapi

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/pki"
)

// NewNode has what the commands of a join token say about the new node. All fields are optional.
type NewNode struct {
	Name, Disk string
	Removable  bool
}

func (n NewNode) check(v *fsm.View, roles []string, uses int) error {
	switch {
	case n.Disk != "" && !slices.Contains(roles, fsm.RoleStorage):
		return rest.Invalid("disk", "only a storage has a disk; give the role %s", fsm.RoleStorage)
	case n.Disk != "" && !path.IsAbs(n.Disk):
		return rest.Invalid("disk", "%q is not an absolute path, such as /mnt/usb", n.Disk)
	case n.Removable && (n.Disk == "" || len(roles) > 1):
		return rest.Invalid("removable", "needs the disk, and no other role than %s", fsm.RoleStorage)
	case n.Removable && v.Nodes.Count("role", fsm.RoleStorage) == 0:
		return fsm.Errorf(fsm.Conflict, "a removable disk only copies the backups of fixed storages; add one first")
	case n.Name == "":
		return nil
	case uses != 1:
		return rest.Invalid("node", "only a token for one node can name it; leave out the name, or the uses")
	}

	// A node that is away may have to join again.
	other, taken := v.Nodes.Named(n.Name)
	if taken && other.Up() {
		return fsm.Errorf(fsm.Conflict, "node %s exists already and is %s; choose another name", n.Name, other.Status)
	}

	if cmp.Or(fsm.CheckName(n.Name), fsm.CheckUnambiguous(n.Name)) != nil {
		return rest.Invalid("node", `%q can't name a node; use printable characters without / \ ? # %%, `+
			"and don't begin with - or a space", n.Name)
	}

	return nil
}

// flags returns the flags for the name and the roles, quoted for a shell.
func (n NewNode) flags(roles []string) string {
	if len(roles) > 1 { // a lasting token may admit clients too, but no node is both
		roles = slices.DeleteFunc(slices.Clone(roles), func(r string) bool { return r == fsm.RoleClient })
	}

	return flag("name", n.Name) + "--roles " + strings.Join(roles, ",")
}

// flag returns a flag with its value and a space, or "" without a value.
func flag(name, value string) string {
	if value == "" {
		return ""
	}

	return "--" + name + " " + advice.Quote(value) + " "
}

// addCommands sets the commands to run on the new node.
func (t *MadeJoinToken) addCommands(c *rest.Call, token pki.Token, node NewNode) {
	addresses := managerAddresses(c)
	join := append([]string{t.Token}, addresses...)
	flags, storageDir := node.flags(t.Roles), ""

	setupFlags := flags
	if node.Disk != "" {
		setupFlags += " --disk " + advice.Quote(node.Disk)
		storageDir = path.Join(node.Disk, "bcm")
	}

	if node.Removable {
		flags, setupFlags = flags+" --removable", setupFlags+" --removable"
	}

	if token.Manager {
		t.Command = "bcm manager " + flag("name", node.Name) + "--join " + strings.Join(join, ",")
		t.Service = "echo 'join: [" + strings.Join(join, ", ") +
			"]' >> /etc/bcm/bcm.yaml && systemctl enable --now bcm-manager"
	} else {
		flags += " " + flag("storage-dir", storageDir) + "--join " + strings.Join(join, ",")
		t.Command, t.Service = "bcm agent "+flags, "bcm agent --service "+flags
	}

	if token.Lasting { // it would stay valid in the shell's history
		return
	}

	var err error
	if t.Install, err = c.Program.Line(t.Token, addresses, setupFlags); err != nil {
		c.Logger.Warn("cannot hand out the program", "error", err) // the other commands still work
	}
}

// maxAddresses is how many managers a command names.
const maxAddresses = 3

// managerAddresses returns the addresses of some managers. This one comes first, since others may run another
// version.
func managerAddresses(c *rest.Call) (all []string) {
	for n := range c.View.Nodes.By("role", fsm.RoleManager) {
		switch {
		case n.Addresses.API == "":
		case n.Name == c.Name:
			all = slices.Insert(all, 0, n.Addresses.API)
		default:
			all = append(all, n.Addresses.API)
		}
	}

	if len(all) == 0 {
		return []string{c.Request.Host}
	}

	return all[:min(len(all), maxAddresses)]
}
