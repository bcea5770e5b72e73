package fleet

// Gigabyte is the number of bytes that prices in money are for.
const Gigabyte = 1e9

// tariff is what a region pays for each gigabyte that it sends.
type tariff struct {
	viewers, within, between float64
	betweenStated            bool
	to                       map[string]float64 // by region, in place of between
}

// RegionOf returns the id of the region that a node is in; "" = the file has no such node.
func (f *File) RegionOf(node string) string { return f.regionOf[node] }

// LinkPrice returns the price, in [File.Currency], of a gigabyte that one node sends to another. It is 0 if the file
// does not say, or lacks one of the nodes. Note that in a [Link] the sender is To.
func (f *File) LinkPrice(sender, receiver string) float64 {
	return f.RegionPrice(f.RegionOf(sender), f.RegionOf(receiver))
}

// RegionPrice is LinkPrice for the ids of regions.
func (f *File) RegionPrice(from, to string) float64 {
	t := f.tariffs[from]
	price, named := t.to[to]
	switch {
	case to == "":
		return 0
	case from == to:
		return t.within
	case named:
		return price
	}
	return t.between
}

// ViewerPrice returns the price, in [File.Currency], of a gigabyte that the relays of a region send to viewers. It is 0
// if the file does not say, or lacks the region.
func (f *File) ViewerPrice(region string) float64 { return f.tariffs[region].viewers }
