// Package priority tells Linux which threads of the process are to get a processor first. It does
// nothing on other systems, or where the system refuses. None of it needs a privilege.
package priority
