// Package batch presents a huge directory to kopia's uploader as a sequence of batches, each with a
// range of the sorted names. kopia then holds only the entries of a few batches in memory. Package
// tree joins the batches into the ordinary directory object.
package batch
