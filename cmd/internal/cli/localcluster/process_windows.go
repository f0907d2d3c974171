package localcluster

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// detach gives a process a hidden console of its own, so that it survives Ctrl-C in this console,
// and the closing of its window.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP | windows.CREATE_NO_WINDOW}
}

// commandLine returns the unquoted command line of a process, or "" if the process has ended or
// belongs to another user. Windows keeps the line in the memory of the process.
func commandLine(pid int) string {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_INFORMATION|windows.PROCESS_VM_READ, false, uint32(pid))
	if err != nil {
		return ""
	}
	defer windows.CloseHandle(process)
	// These are PROCESS_BASIC_INFORMATION and UNICODE_STRING without pointers: the garbage
	// collector must not see addresses of another process.
	var info struct{ _, peb, _, _, _, _ uintptr }
	var line struct {
		bytes, _ uint16
		address  uintptr
	}
	if windows.NtQueryInformationProcess(process, windows.ProcessBasicInformation, unsafe.Pointer(&info), uint32(unsafe.Sizeof(info)), nil) != nil {
		return ""
	}
	var parameters uintptr
	if !readMemory(process, info.peb+unsafe.Offsetof(windows.PEB{}.ProcessParameters), &parameters, 1) ||
		!readMemory(process, parameters+unsafe.Offsetof(windows.RTL_USER_PROCESS_PARAMETERS{}.CommandLine), &line, 1) {
		return ""
	}
	text := make([]uint16, line.bytes/2)
	if len(text) == 0 || !readMemory(process, line.address, &text[0], len(text)) {
		return ""
	}
	return strings.ReplaceAll(windows.UTF16ToString(text), `"`, "")
}

// readMemory copies count values from another process, and reports whether it could.
func readMemory[T any](process windows.Handle, address uintptr, to *T, count int) bool {
	return windows.ReadProcessMemory(process, address, (*byte)(unsafe.Pointer(to)), uintptr(count)*unsafe.Sizeof(*to), nil) == nil
}

// processes returns the command lines of the processes that may run one of the programs, by id.
func processes(programs []string) map[int]string {
	all := map[int]string{}
	snapshot, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPPROCESS, 0)
	if err != nil {
		return all
	}
	defer windows.CloseHandle(snapshot)
	entry := windows.ProcessEntry32{Size: uint32(unsafe.Sizeof(windows.ProcessEntry32{}))}
	for err := windows.Process32First(snapshot, &entry); err == nil; err = windows.Process32Next(snapshot, &entry) {
		name := windows.UTF16ToString(entry.ExeFile[:])
		if slices.ContainsFunc(programs, func(program string) bool { return strings.EqualFold(name, filepath.Base(program)) }) {
			all[int(entry.ProcessID)] = commandLine(int(entry.ProcessID))
		}
	}
	return all
}
