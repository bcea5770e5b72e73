package peering

// TakeSubscription reserves room for a subscription of the peer, in the limits that it shares with other sessions.
func (p *Peer) TakeSubscription() bool {
	if !p.Access.Subscriptions.Take() {
		return false
	}
	if own := p.Config.Subscriptions; own != nil && !own.Take() {
		p.Access.Subscriptions.Give()
		return false
	}
	return true
}

// GiveSubscription undoes TakeSubscription.
func (p *Peer) GiveSubscription() {
	if own := p.Config.Subscriptions; own != nil {
		own.Give()
	}
	p.Access.Subscriptions.Give()
}
