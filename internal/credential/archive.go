package credential

// An archive that lacks files with a credential counts them in an HTTP trailer, and lists them in a file.
const (
	WithheldTrailer = "Bcm-Withheld"
	WithheldList    = "WITHHELD-BY-BCM.txt"
)
