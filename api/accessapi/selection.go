package accessapi

import (
	"slices"
	"strings"

	"bcm/api/hiding"
	"bcm/api/rest"
	"bcm/fsm"
)

// noteMeaning tells the user which objects a bare name has meant, if any of them is on a SEP sesam server.
func noteMeaning(c *rest.Call, ref string, s fsm.Selection) {
	const maxNamed = 20 // proxies limit the size of headers

	var names []string
	for _, o := range s.Objects() {
		if c.Sees(hiding.Guards{o}) {
			names = append(names, nameOf(c, o))
		}
	}

	isOnlyOwn := len(names) == 1 && s.Own.ID != ""
	isExact := slices.Equal(names, []string{ref}) || fsm.IsRemoteID(ref)
	if len(names) == 0 || isOnlyOwn || isExact {
		return
	}

	slices.Sort(names)
	if len(names) > maxNamed {
		names = append(names[:maxNamed], fsm.Plural(len(names)-maxNamed, "other"))
	}

	c.Notice(ref + " means " + strings.Join(names, ", ") + ", and no later namesake")
}

// nameOf returns a name that means only one selected object.
func nameOf(c *rest.Call, o fsm.ObjectRef) string {
	if fsm.IsRemoteID(o.ID) {
		return c.View.QualifiedName(o.ID)
	}
	return fsm.OriginCluster + "/" + o.Name
}
