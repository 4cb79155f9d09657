// Package divide spreads the reading of one source over several nodes.
//
// The backup's own node, the coordinator, cuts the source into ranges of paths and gives them to
// readers as parts. A reader proves that it sees the same source, stores its range as an incomplete
// snapshot, and reports what it found. It leaves huge files out: the coordinator turns each of them
// into additional parts, which are ranges of bytes.
//
// A part can be stopped and split when readers are idle. The new parts continue its range, and keep the
// entries that it has finished; the stopped part is their base.
//
// Then the coordinator makes an ordinary backup, the join. It lists the folders at the limits of the ranges,
// and takes each name's finished entry from the part that has it. It reads everything else itself: new names,
// the ranges of failed parts, files that a reader couldn't read, and mounts that a reader saw differently. So
// a part can only save work. It never decides that a name of a listed folder doesn't exist.
package divide
