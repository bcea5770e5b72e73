package apitypes

// Prices are what a region pays for each gigabyte that it sends, in the currency of the fleet file. A nil price is not stated.
type Prices struct {
	BetweenRegions *float64 `json:"between_regions,omitempty" minimum:"0" maximum:"1000000000" doc:"to relays of other regions"`
	Viewers        *float64 `json:"viewers,omitempty" minimum:"0" maximum:"1000000000" doc:"to viewers"`
	WithinRegion   *float64 `json:"within_region,omitempty" minimum:"0" maximum:"1000000000" doc:"to other relays of the region"`
}

// PriceList has the prices of the regions that are not in the fleet file.
type PriceList struct {
	Currency string         `json:"currency" doc:"ISO 4217 code, from the fleet file"`
	General  Prices         `json:"general" doc:"the prices of the fleet file that apply where a region states none"`
	Regions  []RegionPrices `json:"regions" nullable:"false" doc:"the regions that members have created, and all with stated prices, by id"`
	Next     string         `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
}

// RegionPrices is a region in a PriceList.
type RegionPrices struct {
	Region  string `json:"region"`
	Prices  Prices `json:"prices_per_gb" doc:"the prices that were stated for it"`
	Members int    `json:"members" doc:"number of relays that have joined it"`
	InFile  bool   `json:"in_file,omitempty" doc:"the fleet file has the region, so the file's prices apply and these do not"`
}
