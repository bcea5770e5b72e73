package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// endingHangups receives SIGHUP for as long as that ends the command.
var endingHangups = make(chan os.Signal, 1)

// UntilSignal returns the context of a command. SIGINT and SIGTERM end it, and so does SIGHUP, by which a closed terminal
// shows, unless nohup has it ignored. A second signal ends the program at once.
func UntilSignal() context.Context {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(endingHangups, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-endingHangups:
			cancel()
		case <-ctx.Done():
		}
		time.Sleep(250 * time.Millisecond) // timeout(1) signals the program and then its process group, which counts as one
		stop()
		signal.Stop(endingHangups)
	}()
	return ctx
}

// TakeHangups returns a channel that receives SIGHUP, which then no longer ends the command.
func TakeHangups() <-chan os.Signal {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Stop(endingHangups)
	return hangups
}
