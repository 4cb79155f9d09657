// Package manifests loads the manifests of snapshots and defines the tags that the engine stores in
// them. One tag has the paths of the source, so this package also translates paths on the client to
// paths in a snapshot.
package manifests
