package apitypes

// ForgottenWithdrawals is the kind of [Withdrawal] that takes the place of all those of an account up to its time. Only the control
// API makes it, so the API's limit also bounds the archives' copies.
const ForgottenWithdrawals = "forgotten"

// RestoreUnconfirmed is the code of a refusal by a restored store that does not know yet what was withdrawn after its backup.
const RestoreUnconfirmed = "restore_unconfirmed"

// Withdrawal is a change that has taken access away. Archives keep a copy beside the recordings, and give it back to a store that has
// been restored from an earlier backup.
type Withdrawal struct {
	Withdrawn
	At    int64 `json:"at" doc:"when that was last done, in Unix milliseconds"`
	Until int64 `json:"until,omitempty" doc:"when the token that it closes expires, likewise"`
}

// Withdrawn is what a [Withdrawal] is about.
type Withdrawn struct {
	Kind   string `json:"kind" maxLength:"32"`
	Scope  string `json:"scope,omitempty" maxLength:"200"`
	Stream string `json:"stream,omitempty" maxLength:"200"`
	ID     string `json:"id,omitempty" maxLength:"200"`
}

// WithdrawalReport is an archive's side of the exchange of withdrawals.
type WithdrawalReport struct {
	Store  string       `json:"store,omitempty" maxLength:"64" doc:"the store that the archive's copy is of"`
	Kept   []Withdrawal `json:"kept,omitempty" maxItems:"500" doc:"the next of those that it had when the epoch began"`
	Synced int64        `json:"synced,omitempty" doc:"up to when its copy is complete, by the API's clock in Unix milliseconds; absent = more of kept are to come"`
	After  uint64       `json:"after,omitempty" maximum:"9007199254740992" doc:"from the last answer in this epoch"`
}

// WithdrawalNews is the control API's side.
type WithdrawalNews struct {
	Store  string       `json:"store"`
	Added  []Withdrawal `json:"added,omitempty"`
	After  uint64       `json:"after,omitempty" doc:"for the next report"`
	Synced int64        `json:"synced,omitempty" doc:"the archive's copy is complete up to this time; absent = not yet"`
}
