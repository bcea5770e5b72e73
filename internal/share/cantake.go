package share

// CanTake reports whether [Pool.Take] would give an account an amount. It changes nothing.
func (p *Pool[K]) CanTake(name string, amount int64) bool {
	_, ok := p.victims(p.used+amount-p.limit, p.UsedBy(name)+amount)
	return ok
}
