// Package giveup lets a person on the host of a storage ask it to give up the deleted data that it keeps against
// attacks. The cluster has no way to make this request, but it must still permit the end of that data.
//
// Request and answer are special modification times of the storage's lock file. Only the file's owner and root can
// set them, and that needs neither a free byte nor an inode. They depend on the name of the storage, so a
// request in the wrong directory has no effect.
package giveup
