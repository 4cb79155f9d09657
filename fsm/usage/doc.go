// Package usage describes the space that a repository takes on a storage, and how that space is
// freed after the repository has moved away.
//
// The data that stays behind is an old copy. It is deleted in four steps:
//
//  1. The cluster releases it: by itself when it records the move, or at a user's request.
//  2. The storage keeps it unchanged for storage.keep_deleted, by its own clock, and then reports
//     that it is due.
//  3. The cluster orders the deletion while all wanted copies are complete and undamaged.
//  4. The storage has the order confirmed through the log, and deletes the copy.
//
// A move back ends this at any step. So does a new recovery epoch, because a restored state may
// not know where the data is now.
package usage
