// Package samplemarker names the file that a data directory has while the sample is being loaded.
// The file is written before the database is created, so the store must accept it.
package samplemarker

// Name is the name of the file.
const Name = "SAMPLE-LOADING"
