package rank

import (
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestSortingCodesReadsNothingBehindAList(t *testing.T) {
	size := os.Getpagesize()
	pages, err := unix.Mmap(-1, 0, 2*size, unix.PROT_READ, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(pages) }()
	if err := unix.Mprotect(pages[size:], unix.PROT_NONE); err != nil {
		t.Fatal(err)
	}
	s, zeros := new(Sorter), unsafe.Slice((*uint32)(unsafe.Pointer(&pages[0])), size/4)
	for n := 1; n <= MaxList; n++ {
		if _, ok := s.sortCodes(zeros[len(zeros)-n:], Values{0}, Ascending); !ok {
			t.Fatalf("a list of %d is refused", n)
		}
	}
}
