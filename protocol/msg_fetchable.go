package protocol

// Fetchable is a read whose response is one page of rows: a [Query] or a *[Screen]. client.Fetch
// takes it.
type Fetchable interface {
	Message
	fetchable()
}

// Watchable is a read that a [Watch] can follow: a *[Screen], a *[Snapshot] or a *[SelectSnapshot].
type Watchable interface {
	Fetchable
	watchable()
}

func (*Screen) fetchable()         {}
func (*Snapshot) fetchable()       {}
func (*SelectSnapshot) fetchable() {}
func (*SelectPeriod) fetchable()   {}
func (*Period) fetchable()         {}
func (*Recent) fetchable()         {}
func (*Get) fetchable()            {}
func (*Search) fetchable()         {}

func (*Screen) watchable()         {}
func (*Snapshot) watchable()       {}
func (*SelectSnapshot) watchable() {}

// A message that embeds a Screen would inherit its method fetchable, although it has another kind
// of response. A method of the same name with another signature hides the inherited one.

func (*Backtest) fetchable(notAQuery) {} //nolint:unused // It hides a method.
func (*Explain) fetchable(notAQuery)  {} //nolint:unused // It hides a method.
func (*Groups) fetchable(notAQuery)   {} //nolint:unused // It hides a method.
func (*Panel) fetchable(notAQuery)    {} //nolint:unused // It hides a method.

// notAQuery appears in the compiler's error about such a message.
type notAQuery struct{} //nolint:unused // Only the methods above use it.
