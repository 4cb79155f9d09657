package backupapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/api/storedfiles"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/internal/credential"
	"bcm/pki"
)

// browseTimeout is the timeout for listing a directory or the snapshots of a repository.
const browseTimeout = 60 * time.Second

// BackupFileArea defines the access to the files of a backup.
func BackupFileArea() rest.Area {
	pathParams := []rest.Param{{
		Name:    "path",
		Kind:    "string",
		Summary: "Path in the backup or original path on the client; default: /",
	}}

	archiveParams := append(pathParams[:1:1], rest.Param{
		Name:    "format",
		Kind:    "string",
		Summary: "Archive format: tar.gz or zip; default: tar.gz",
	})

	mounts, slots := &mountReads{counts: map[mountKey]*readCount{}}, newDownloadSlots()
	mountParam := rest.Param{
		Name:    "mount",
		Kind:    "string",
		Summary: "Id of the user's mount of this backup; the audit trail then has sums instead of each file",
	}

	return rest.Area{
		differenceRoute(pathParams[0]),
		rest.Get("/v1/backups/{backup}/files", fsm.BackupsRestore, "listFiles",
			"List a directory in a backup",
			rest.HandleLongList(listFiles), append(pathParams[:1:1],
				directoryParams()...)...).Audited(fsm.BrowseAction),
		rest.Get("/v1/backups/{backup}/files/deleted", fsm.BackupsRestore, "listDeletedFiles",
			"List what a directory has only in earlier backups of the task, each entry with its last backup",
			rest.Handle(listDeletedFiles), pathParams[0]).Audited(fsm.BrowseAction),
		rest.Get("/v1/backups/{backup}/files/content", fsm.BackupsRestore, "getFile",
			"Download a file from a backup",
			rest.Raw(rest.BinaryType,
				slots.limit(unlessSuspicious(func(c *rest.Call) error { return sendFile(c, mounts) }))),
			pathParams[0], mountParam).ForDownload().Streaming().WithHead(),
		rest.Get("/v1/backups/{backup}/files/archive", fsm.BackupsRestore, "getArchive",
			"Download a file or folder from a backup as an archive",
			rest.Raw("application/gzip, application/zip", slots.limit(unlessSuspicious(sendArchive))),
			archiveParams...).ForDownload().Streaming(),
		rest.Put("/v1/backups/{backup}/mounts/{mount}", fsm.BackupsRestore, "keepMount",
			"Begin or renew a mount, which keeps the backup for at least an hour",
			rest.NoContent(mounts.keep)).ForDownload(),
		rest.Delete("/v1/backups/{backup}/mounts/{mount}", fsm.BackupsRestore, "endMount",
			"End a mount", rest.NoContent(mounts.end)),
		rest.Delete("/v1/backups/{backup}/mounts", fsm.BackupsDelete, "endMounts",
			"End all mounts of a backup, whoever has made them; also needs backups:restore", rest.Handle(endMounts)),
		rest.Get("/v1/backups/{backup}/layout", fsm.BackupsRestore, "getLayout",
			"Get the layout of the client's disks from a backup of /", rest.Handle(getLayout)),
	}
}

// storedBackup returns the backup in the request path, with the credentials of its repository.
func storedBackup(c *rest.Call) (backend.Stored, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return backend.Stored{}, err
	}
	if c.Route.IsDownload() && c.View.HasFilesOfManager(b) {
		what := "download the files of " + cmp.Or(b.Host, c.View.NodeName(b.Node))
		if err := c.Access.NeedManagersRight(c.User, what); err != nil {
			return backend.Stored{}, err
		}
	}

	return repositoryAccess(c, b)
}

// repositoryAccess returns a backup with the access to its repository, including the decrypted
// password.
func repositoryAccess(c *rest.Call, b *fsm.Backup) (backend.Stored, error) {
	if err := c.MustSeeRow(b); err != nil {
		return backend.Stored{}, err
	}

	c.EndWhenHidden(b)
	if b.Snapshot == "" || b.Status == fsm.Deleted {
		return backend.Stored{}, fsm.Errorf(fsm.Conflict, "backup %s is %s and has no stored files%s",
			b.ID, b.Status, b.BinAdvice())
	}
	if c.Files == nil {
		return backend.Stored{}, fsm.Errorf(fsm.Unavailable, "this manager can't read backups; ask another manager")
	}

	access := dispatch.BackupAccess(c.View, b)
	if access == nil {
		return backend.Stored{}, fsm.Errorf(fsm.NotFound, "the repository of backup %s no longer exists", b.ID)
	}

	dispatch.PreferNear(c.View, access, c.Name)
	password, err := pki.Open(c.Key, "repository/"+b.Repository, access.Sealed)
	if err != nil {
		return backend.Stored{}, err
	}

	open := *access
	open.Password, open.Sealed = string(password), nil
	return backend.Stored{
		Backup:     b.ID,
		Repository: open,
		Snapshot:   b.Snapshot,
	}, nil
}

func getLayout(c *rest.Call) (list rest.List[backend.LayoutSection], err error) {
	s, err := storedBackup(c)
	if err != nil {
		return list, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	list.Items, err = c.Files.Layout(ctx, s)
	list.Total = len(list.Items)
	if err == nil && list.Total == 0 {
		err = fsm.Errorf(fsm.NotFound,
			"backup %s has no layout of disks; since version 0.11.0, a node stores one when it backs up its own /",
			s.Backup)
	}

	return list, err
}

// queryPath returns the query parameter path, cleaned and absolute within the backup.
func queryPath(c *rest.Call) (string, error) {
	p := c.Query.Get("path")
	return path.Clean("/" + p), checkPathInBackup("path", p)
}

// checkPathInBackup returns an error if a path could lead out of a backup.
func checkPathInBackup(field, p string) error {
	if strings.ContainsRune(p, 0) {
		return rest.Invalid(field, "must not contain a zero byte")
	}

	for part := range strings.SplitSeq(p, "/") {
		if part == ".." {
			return rest.Invalid(field, "must not contain ..")
		}
	}

	return nil
}

// sendFile sends a file of a backup, or the requested range of it. An interrupted download can
// resume on any manager. If several ranges are requested, it sends the whole file.
func sendFile(c *rest.Call, mounts *mountReads) error {
	name, err := queryPath(c)
	if err != nil {
		return err
	}

	s, err := storedBackup(c)
	if err != nil {
		return err
	}

	response := newDownload(c, s)
	opened, file, err := c.Files.Open(c.Context(), s, name)
	if err != nil {
		return response.end(nameLastBackup(c, s, name, err))
	}
	defer opened.Close()

	var content io.ReadSeeker = opened
	if withholdsCredentials(c) {
		if content, err = credential.GuardSeeker(name, file.Size, opened); err != nil {
			return response.end(err)
		}
	}

	form := ""
	if keepSingleRange(c.Request) {
		form = inRanges
	}

	response.count = mounts.counter(c, s.Backup, name)
	if response.count == nil && c.Request.Method != http.MethodHead {
		if err := response.record(name, form); err != nil {
			return err
		}
	}

	c.SetHeader("Content-Type", "application/octet-stream")
	c.SetHeader("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	sum := sha256.Sum256([]byte(s.Snapshot + "\x00" + name)) // the content at a path of a snapshot never changes
	c.SetHeader("ETag", fmt.Sprintf(`"%x"`, sum[:12]))

	http.ServeContent(response, c.Request, "", time.Time{}, watchedFile{content, response})
	return response.end(response.readErr)
}

// keepSingleRange reports whether a GET request asks for one range of bytes, and otherwise removes its ranges.
// ServeContent refuses other units, which RFC 9110 says to ignore. For several ranges, it starts a goroutine that
// may still read after the content is closed.
func keepSingleRange(r *http.Request) bool {
	wanted := strings.ToLower(r.Header.Get("Range"))
	if r.Method != http.MethodGet || !strings.HasPrefix(wanted, "bytes=") || strings.Contains(wanted, ",") {
		r.Header.Del("Range")
		return false
	}

	r.Header.Set("Range", wanted)
	return true
}

// sendArchive streams a file or folder of a backup as an archive, without storing it on the
// manager. If an error occurs midway, it aborts the connection, because a truncated archive
// could look complete.
func sendArchive(c *rest.Call) error {
	name, err := queryPath(c)
	if err != nil {
		return err
	}

	format := c.Query.Get("format")
	if format == "" {
		format = "tar.gz"
	}
	if storedfiles.ArchiveMediaTypes[format] == "" {
		return rest.Invalid("format", "%q is not one of tar.gz, zip", format)
	}

	s, err := storedBackup(c)
	if err != nil {
		return err
	}

	top := path.Base(name)
	if name == "/" {
		top = ""
	}

	var out *storedfiles.ArchiveWriter
	response := newDownload(c, s)
	add := func(rel string, f backend.File, open func() (io.ReadCloser, error)) error {
		if out == nil { // the path exists, so the response can begin
			if err := response.record(name, "as "+format); err != nil {
				return err
			}

			beginArchive(c, s, top, format)
			response.begin()
			out = storedfiles.NewArchiveWriter(format, response)
			if withholdsCredentials(c) {
				out.WithholdCredentials()
			}
		}
		return out.Add(path.Join(top, rel), f, open)
	}

	err = c.Files.Walk(c.Context(), s, name, add)
	if err == nil {
		err = out.Close()
		c.SetHeader(credential.WithheldTrailer, strconv.Itoa(out.Withheld()))
	}
	if out == nil {
		err = nameLastBackup(c, s, name, err)
	}

	return response.end(err)
}

// withholdsCredentials reports whether the user may not get files with a credential of bcm.
func withholdsCredentials(c *rest.Call) bool { return !c.Access.MayForAll(fsm.ClusterWrite) }

func beginArchive(c *rest.Call, s backend.Stored, top, format string) {
	if top == "" {
		top = s.Backup
	}

	c.SetHeader("Trailer", credential.WithheldTrailer)
	c.SetHeader("Content-Type", storedfiles.ArchiveMediaTypes[format])
	c.SetHeader("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": top + "." + format}))
}
