import { publicPath } from '../../api/base'

/** Returns the parent folder of a path. */
export function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/'
}

/** Returns the download address of a file in a backup. */
export function contentUrl(backup: string, path: string): string {
  return publicPath(`/v1/backups/${backup}/files/content?path=${encodeURIComponent(path)}`)
}

/** Returns the download address of a file or folder as an archive. */
export function archiveUrl(backup: string, path: string, format: 'tar.gz' | 'zip'): string {
  return publicPath(`/v1/backups/${backup}/files/archive?path=${encodeURIComponent(path)}&format=${format}`)
}

/** Returns the download address of a file, or of anything else as an archive. */
export function downloadUrl({ backup, path, type }: { backup: string; path: string; type: string }): string {
  return type === 'file' ? contentUrl(backup, path) : archiveUrl(backup, path, 'tar.gz')
}
