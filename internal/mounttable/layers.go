package mounttable

import (
	"os"
	"slices"
	"strings"
)

// blockDevices is the folder in which the kernel describes them.
var blockDevices = "/sys/class/block"

// Holding is like [Containing], but for an overlay it returns the mount that gets its changes, if that is in sight.
func Holding(mounts []Mount, path string) Mount {
	found := Containing(mounts, path)
	if upper := found.layers("upperdir"); len(upper) > 0 {
		return Containing(mounts, upper[0])
	}

	return found
}

// SharingDisk returns the devices of the file systems that one failure can destroy together with the files at a path:
// its own, those that it lies on, and those in image files there.
func SharingDisk(mounts []Mount, path string) []uint64 {
	own := devicesBelow(mounts, Containing(mounts, path))
	isOwn := func(device uint64) bool { return slices.Contains(own, device) }

	devices := slices.Clone(own)
	for _, m := range mounts {
		isWritableImage := slices.Contains(m.Options, "rw") && m.imageFile() != ""
		if isWritableImage && slices.ContainsFunc(devicesBelow(mounts, m), isOwn) {
			devices = append(devices, m.Device)
		}
	}

	slices.Sort(devices)
	return slices.Compact(devices)
}

// devicesBelow returns the device of a mount, and those of the mounts that keep its data.
func devicesBelow(mounts []Mount, top Mount) (devices []uint64) {
	for next := []Mount{top}; len(next) > 0; next = next[1:] {
		m := next[0]
		if slices.Contains(devices, m.Device) {
			continue
		}

		devices = append(devices, m.Device)
		for _, path := range m.backingPaths() {
			next = append(next, Containing(mounts, path))
		}
	}

	return devices
}

// backingPaths returns the image file or the folders in which a file system keeps its data.
func (m Mount) backingPaths() []string {
	if image := m.imageFile(); image != "" {
		return []string{image}
	}

	return m.layers("upperdir", "lowerdir", "lowerdir+")
}

// layers returns the folders that some options of an overlay name. The kernel doesn't record what a relative path
// was relative to, so [Containing] takes that for a folder of the root file system.
func (m Mount) layers(options ...string) (folders []string) {
	for _, option := range m.Options {
		name, value, _ := strings.Cut(option, "=")
		if m.Type == "overlay" && slices.Contains(options, name) {
			folders = append(folders, strings.FieldsFunc(pathEscapes.Replace(value), isLayerSeparator)...)
		}
	}

	return folders
}

func isLayerSeparator(r rune) bool { return r == ':' }

// imageFile returns the file behind a loop device or one of its partitions, "" for other file systems.
func (m Mount) imageFile() string {
	number, isLoop := strings.CutPrefix(m.Source, "/dev/loop")
	if !isLoop {
		return ""
	}

	number, _, _ = strings.Cut(number, "p")
	file, _ := os.ReadFile(blockDevices + "/loop" + number + "/loop/backing_file") // it stays unknown

	return strings.TrimSuffix(string(file), "\n")
}
