package fairqueue

// list is a doubly linked list of nodes that the caller owns. Unlike container/list, it allocates nothing.
type list[T any] struct{ first, last *node[T] }

type node[T any] struct {
	value      T
	prev, next *node[T]
}

func (l *list[T]) pushBack(n *node[T]) {
	if l.last == nil {
		l.first = n
	} else {
		l.last.next = n
	}
	n.prev = l.last
	l.last = n
}

func (l *list[T]) remove(n *node[T]) {
	if n.prev == nil {
		l.first = n.next
	} else {
		n.prev.next = n.next
	}
	if n.next == nil {
		l.last = n.prev
	} else {
		n.next.prev = n.prev
	}
	n.prev, n.next = nil, nil
}

func (l *list[T]) moveToBack(n *node[T]) {
	l.remove(n)
	l.pushBack(n)
}
