// Package description keeps the sealed password and the name of a repository beside its data, so that
// the cluster key opens it even if the state is older than the repository.
//
// Each backup calls [Store]. The blob's name depends on its content, so it never changes; a renamed
// repository gets a further one. The name begins with "kopia.", because the engine ignores such blobs,
// and storages copy them but never trim them.
//
// On the leader, an [Adopter] reads the descriptions of the repositories that storages have and the
// state lacks, and adopts them.
package description
