package params

// ViewerPeriod has the stream and the period of a question about viewers.
type ViewerPeriod struct {
	ID   string `path:"id" maxLength:"200"`
	From string `query:"from" doc:"a time (RFC 3339), or in UTC a date, within the last 7 days; default: 7 days before to"`
	To   string `query:"to" doc:"the end, which is not included, in the same forms; default: now"`
}
