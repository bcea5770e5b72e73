package client

import "time"

// outage times how long a track that was being read stays broken off. Its methods are for the reader's goroutine.
type outage struct {
	flowing bool          // the current subscription works
	timer   *time.Timer   // runs since the break; nil = there is none
	told    chan struct{} // is closed when the timer's function has returned
}

// resume notes that a subscription works.
func (o *outage) resume() {
	o.forget()
	o.flowing = true
}

// begin notes that a subscription has failed. If it had worked, tell is called unless another works within patience.
func (o *outage) begin(patience time.Duration, tell func()) {
	if !o.flowing {
		return
	}
	told := make(chan struct{})
	o.flowing, o.told = false, told
	o.timer = time.AfterFunc(patience, func() {
		defer close(told)
		tell()
	})
}

// forget returns when nobody is being told of a break, nor will be.
func (o *outage) forget() {
	if o.timer != nil && !o.timer.Stop() {
		<-o.told
	}
	*o = outage{}
}
