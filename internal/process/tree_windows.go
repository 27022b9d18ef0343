package process

import (
	"errors"
	"fmt"
	"os/exec"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/protocluster/workshop/internal/console"
)

// startTree starts cmd in a new job object, and returns a function that kills the job's
// processes. That function must be called exactly once.
func startTree(cmd *exec.Cmd) (kill func(), err error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("create a job object: %w", err)
	}
	kill = func() {
		_ = windows.TerminateJobObject(job, 1) // the handle is valid, and has every right
		_ = windows.CloseHandle(job)
	}
	console.Group(cmd)
	cmd.SysProcAttr.CreationFlags |= windows.CREATE_SUSPENDED // or it could start a child before it is in the job
	if err := cmd.Start(); err != nil {
		kill()
		return nil, err
	}
	var assignErr error
	handleErr := cmd.Process.WithHandle(func(handle uintptr) {
		assignErr = windows.AssignProcessToJobObject(job, windows.Handle(handle))
	})
	if err = errors.Join(handleErr, assignErr); err == nil {
		err = resumeMainThread(cmd.Process.Pid)
	}
	if err != nil {
		kill()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return nil, fmt.Errorf("run %s in a job object: %w", cmd.Path, err)
	}
	return kill, nil
}

// resumeMainThread runs a process that was created suspended. It has to search for the
// thread, because package os closes its handle.
func resumeMainThread(pid int) error {
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseHandle(threads) }()
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	err = windows.Thread32First(threads, &entry)
	for err == nil && int(entry.OwnerProcessID) != pid {
		err = windows.Thread32Next(threads, &entry)
	}
	if err != nil {
		return err
	}
	thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID)
	if err != nil {
		return err
	}
	_, err = windows.ResumeThread(thread)
	return errors.Join(err, windows.CloseHandle(thread))
}
