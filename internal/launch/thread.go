package launch

import (
	"os"
	"runtime"
	"sync/atomic"
)

// Linux signals a child when the thread that started it exits, even if the process goes on (PR_SET_PDEATHSIG(2const)), and
// execve(2) ends all threads but the caller. So children outlast [Exec] only if one thread starts them all and calls it.
var (
	mainThread     = make(chan func())
	ownsMainThread atomic.Bool
)

// Main runs a program that may call [Exec], and exits with the status that it returns. Call it from main, after an init function has
// called [runtime.LockOSThread].
func Main(run func() int) {
	ownsMainThread.Store(true)
	go func() { os.Exit(run()) }()
	for do := range mainThread {
		do()
	}
}

// onLastingThread runs begin on a thread that lasts at least until finish has returned, and waits only for begin.
func onLastingThread(begin, finish func()) {
	begun := make(chan struct{})
	if ownsMainThread.Load() {
		mainThread <- func() {
			begin()
			close(begun)
			go finish()
		}
	} else {
		go func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			begin()
			close(begun)
			finish()
		}()
	}
	<-begun
}
