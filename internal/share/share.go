// Package share divides a limit among accounts by max-min fairness. One account may use all of it. At the limit, the account
// that has the most gives way to those that have less.
package share

import (
	"container/list"
	"maps"
	"slices"
	"strings"
)

// Account returns the account of a broadcast: the first segment of its name.
func Account(name string) string {
	first, _, _ := strings.Cut(name, "/")
	return first
}

// Pool counts what holders, such as recordings or downloads, have of a limit. Within an account the newest holder is evicted
// first, unless [Pool.Touch] changes the order. A Pool has no clock, lock or goroutine. Its owner stops those that are evicted.
type Pool[K comparable] struct {
	limit, used int64
	accounts    map[string]*account
	holders     map[K]*list.Element
}

type account struct {
	name    string
	used    int64
	holders list.List // of *holder, the next to be evicted first
}

type holder[K comparable] struct {
	key     K
	account *account
	amount  int64
}

// New returns an empty pool. The limit can be in any unit.
func New[K comparable](limit int64) *Pool[K] {
	return &Pool[K]{limit: limit, accounts: make(map[string]*account), holders: make(map[K]*list.Element)}
}

// Take adds an amount to what a holder has, or subtracts a negative one. To make room it evicts holders of accounts that have
// more than this account will, so the evicted cannot take the room back. If that is not enough, ok is false and nothing changes.
func (p *Pool[K]) Take(name string, key K, amount int64) (evicted []K, ok bool) {
	if evicted, ok = p.victims(p.used+amount-p.limit, p.UsedBy(name)+amount); !ok {
		return nil, false
	}
	p.Release(evicted...)
	p.add(name, key, amount)
	return evicted, true
}

// Grow is Take for a holder that cannot go on without the amount: its own account gives way too if it has the most. The holder
// itself can be among the evicted.
func (p *Pool[K]) Grow(name string, key K, amount int64) (evicted []K) {
	p.add(name, key, amount)
	return p.SetLimit(p.limit)
}

// Put is Grow for caches: it touches the holder first.
func (p *Pool[K]) Put(name string, key K, amount int64) (evicted []K) {
	p.add(name, key, amount)
	p.Touch(key)
	return p.SetLimit(p.limit)
}

// SetLimit changes the limit, and evicts what is beyond it.
func (p *Pool[K]) SetLimit(limit int64) (evicted []K) {
	p.limit = max(limit, 0)
	evicted, _ = p.victims(p.used-p.limit, 0)
	p.Release(evicted...)
	return evicted
}

// Touch makes a holder the last of its account to be evicted.
func (p *Pool[K]) Touch(key K) {
	if e := p.holders[key]; e != nil {
		e.Value.(*holder[K]).account.holders.MoveToBack(e)
	}
}

// Release frees all that holders have. It ignores unknown ones, such as the evicted.
func (p *Pool[K]) Release(keys ...K) {
	for _, key := range keys {
		e := p.holders[key]
		if e == nil {
			continue
		}
		h := e.Value.(*holder[K])
		p.used, h.account.used = p.used-h.amount, h.account.used-h.amount
		delete(p.holders, key)
		if h.account.holders.Remove(e); h.account.holders.Len() == 0 {
			delete(p.accounts, h.account.name)
		}
	}
}

// Has reports whether a holder is in the pool.
func (p *Pool[K]) Has(key K) bool { return p.holders[key] != nil }

// Holders returns all holders, in no order.
func (p *Pool[K]) Holders() []K { return slices.Collect(maps.Keys(p.holders)) }

// Used returns what all holders have.
func (p *Pool[K]) Used() int64 { return p.used }

// UsedBy returns what the holders of an account have.
func (p *Pool[K]) UsedBy(name string) int64 {
	if a := p.accounts[name]; a != nil {
		return a.used
	}
	return 0
}

func (p *Pool[K]) add(name string, key K, amount int64) {
	if !p.Has(key) {
		if p.accounts[name] == nil {
			p.accounts[name] = &account{name: name}
		}
		a := p.accounts[name]
		p.holders[key] = a.holders.PushFront(&holder[K]{key: key, account: a})
	}
	h := p.holders[key].Value.(*holder[K])
	p.used, h.account.used, h.amount = p.used+amount, h.account.used+amount, h.amount+amount
}

// victims chooses holders that have at least needed together, each from the account that then has the most, which has to be above
// floor. Names break ties.
func (p *Pool[K]) victims(needed, floor int64) (keys []K, ok bool) {
	freed, next := make(map[*account]int64), make(map[*account]*list.Element)
	for needed > 0 {
		var largest *account
		most := floor
		for _, a := range p.accounts {
			if left := a.used - freed[a]; left > most || left == most && largest != nil && a.name < largest.name {
				largest, most = a, left
			}
		}
		if largest == nil {
			return nil, false
		}
		e := next[largest]
		if e == nil {
			e = largest.holders.Front()
		}
		next[largest] = e.Next()
		if h := e.Value.(*holder[K]); h.amount > 0 {
			keys, needed, freed[largest] = append(keys, h.key), needed-h.amount, freed[largest]+h.amount
		}
	}
	return keys, true
}
