package volume

import (
	"context"
	"slices"
)

// openVolumes returns the volumes that get new packs, at least one.
func (r *Router) openVolumes(o *operation, further []Location) []Location {
	stripes := o.stripes()
	open := slices.DeleteFunc(r.withFirst(further), func(v Location) bool {
		return !slices.Contains(stripes, v.Namespace)
	})
	if len(open) == 0 {
		return r.withFirst(further)[len(further):]
	}
	return open
}

// withRoom returns the volumes that have not refused a pack of the operation.
func (o *operation) withRoom(volumes []Location) []Location {
	return slices.DeleteFunc(slices.Clone(volumes), func(v Location) bool {
		_, full := o.full.Load(v.Namespace)
		return full
	})
}

// choose returns the volume for a pack, and a function to call after the upload.
func (o *operation) choose(open []Location, size int) (Location, func(succeeded bool)) {
	if roomy := o.withRoom(open); len(roomy) > 0 {
		open = roomy
	}

	turn := int(o.turn.Add(1) % uint32(len(open)))
	open = slices.Concat(open[turn:], open[:turn])

	var namespaces []string
	for _, v := range open {
		namespaces = append(namespaces, v.Namespace)
	}

	i, end := o.sharing.Begin(namespaces, int64(size))
	return open[i], end
}

// leaveStripe stops using a full volume, and reports whether another open one may have room.
func (o *operation) leaveStripe(ctx context.Context, full Location, open []Location) bool {
	_, known := o.full.LoadOrStore(full.Namespace, true)
	hasOthers := len(o.withRoom(open)) > 0
	if hasOthers && !known && o.set.Request != nil {
		_ = o.request(ctx, full.Namespace) // the backup goes on without a replacement, too
	}

	return hasOthers
}
