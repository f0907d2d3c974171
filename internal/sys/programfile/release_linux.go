package programfile

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/kamaitachi/kamaitachi/internal/sys/procfile"
)

// Resident returns the resident bytes of mapped files, or UsualBytes if there is no /proc.
func Resident() int64 {
	if bytes, ok := procfile.Bytes("/proc/self/status", "RssFile"); ok {
		return bytes
	}
	return UsualBytes
}

// Release unmaps the unchanged pages of the program. They stay in the kernel's page cache while it
// has room for them, so those that are still in use come back without a read from the disk.
func Release() {
	// Unlike os.Executable, the link has the name by which smaps lists a file that was replaced.
	file, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	smaps, _ := os.ReadFile("/proc/self/smaps") // A file that cannot be read lists nothing.
	for _, s := range cleanSpans(string(smaps), file) {
		// The kernel rejects the advice for locked memory, which stays as it is.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, s.from, s.to-s.from, unix.MADV_DONTNEED)
	}
}
