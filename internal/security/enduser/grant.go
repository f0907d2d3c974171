package enduser

// Grant is what a token allows. It alone decides which requests its holder may send, so a gateway
// can leave that check to a node. It is immutable.
type Grant struct {
	// Rows is the maximum number of rows in a page.
	Rows int `json:"rows"`
	// Screens and Histories list the saved screens that the claims screens and history name.
	Screens   []string `json:"screens"`
	Histories []string `json:"history"`
}

// namesIn returns the texts in a claim that should be a list of texts.
func namesIn(claim any) (names []string) {
	items, _ := claim.([]any)
	for _, item := range items {
		if name, ok := item.(string); ok {
			names = append(names, name)
		}
	}
	return names
}
