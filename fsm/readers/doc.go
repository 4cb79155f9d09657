// Package readers answers questions about divided runs from the state: which backup managers may be
// readers, why a run can't be divided, and how far its readers are together.
package readers
