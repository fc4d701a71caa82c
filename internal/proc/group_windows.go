package proc

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// shellFlags make cmd.exe skip AutoRun and take all between the outer quotes as it is.
var shellFlags = []string{"/d", "/s", "/c"}

// Shell returns the arguments that run a command line by cmd.exe.
func Shell(line string) []string {
	return slices.Concat([]string{cmp.Or(os.Getenv("ComSpec"), "cmd.exe")}, shellFlags, []string{line})
}

// OwnGroup makes the process the leader of a group of its own, so that a
// Ctrl-C at the console does not reach it.
func OwnGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// KillGroup kills the process.
func KillGroup(cmd *exec.Cmd) { _ = cmd.Process.Kill() }

// Interrupt sends Ctrl-Break, which Go reports as os.Interrupt, to this process. It must
// lead a group (OwnGroup). It fails without a console.
func Interrupt() error {
	return windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, windows.GetCurrentProcessId())
}

// group is a process with its descendants: a job object. Windows ends them when its
// handle is closed, so also when this process dies.
type group struct {
	job    windows.Handle
	leader uint32
}

// startGroup starts the process suspended, so that it has no child before it is in the job.
func startGroup(cmd *exec.Cmd) (group, error) {
	job, err := newJob()
	if err != nil {
		return group{}, err
	}
	g := group{job: job}
	OwnGroup(cmd)
	cmd.SysProcAttr.CreationFlags |= windows.CREATE_SUSPENDED
	if last := len(cmd.Args) - 1; last > 0 && slices.Equal(cmd.Args[1:last], shellFlags) {
		// cmd.exe does not read the escapes with which Go quotes an argument.
		cmd.SysProcAttr.CmdLine = syscall.EscapeArg(cmd.Args[0]) + " " + strings.Join(shellFlags, " ") + ` "` + cmd.Args[last] + `"`
	}
	if err := cmd.Start(); err != nil {
		g.release()
		return group{}, err
	}
	g.leader = uint32(cmd.Process.Pid)
	if err := errors.Join(g.adopt(), resume(g.leader)); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		g.release()
		return group{}, err
	}
	return g, nil
}

func newJob() (windows.Handle, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	if _, err := windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits))); err != nil {
		_ = windows.CloseHandle(job)
		return 0, err
	}
	return job, nil
}

// jobLimits is not on a stack, which may move: its address is passed as a number.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
	BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{LimitFlags: windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE},
}

// adopt puts the leader into the job.
func (g group) adopt() error {
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, g.leader)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(process)
	return windows.AssignProcessToJobObject(g.job, process)
}

// resume lets a process run that was started suspended.
func resume(pid uint32) error {
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(threads)
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	for err = windows.Thread32First(threads, &entry); err == nil; err = windows.Thread32Next(threads, &entry) {
		if entry.OwnerProcessID != pid {
			continue
		}
		thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID)
		if err != nil {
			return err
		}
		_, err = windows.ResumeThread(thread)
		return errors.Join(err, windows.CloseHandle(thread))
	}
	return err
}

// terminate sends Ctrl-Break. Without a console nothing arrives, and the grace runs out.
func (g group) terminate() { _ = windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, g.leader) }

func (g group) kill() { _ = windows.TerminateJobObject(g.job, 1) }

// accounting is JOBOBJECT_BASIC_ACCOUNTING_INFORMATION.
type accounting struct {
	_      [4]int64  // times
	_      [2]uint32 // page faults, all processes
	active uint32
	_      uint32 // terminated processes
}

// queryJob is called directly: LazyProc.Call keeps a pointer valid that is passed as a number.
var queryJob = windows.NewLazySystemDLL("kernel32.dll").NewProc("QueryInformationJobObject")

// runs tells whether a process of the job is still running.
func (g group) runs() bool {
	var a accounting
	ok, _, _ := queryJob.Call(uintptr(g.job), windows.JobObjectBasicAccountingInformation, uintptr(unsafe.Pointer(&a)), unsafe.Sizeof(a), 0)
	return ok != 0 && a.active > 0
}

func (g group) release() { _ = windows.CloseHandle(g.job) }

// EndGroup does nothing: the job of an App ends with the process that has started it.
func EndGroup(int) {}
