package decode

import (
	"iter"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Fields returns the sorted field names that are accepted in an object, by the name of its schema
// in OpenAPI, or nil. The API descriptions and the manual are checked against it.
func Fields(schema string) []string {
	for op, k := range queryKinds {
		if k.fields != nil && schema == protocol.Op(op).Operation().Method+"Query" {
			return slices.Sorted(maps.Keys(k.fields))
		}
	}
	table, indicator, formula, calendar := tablejson.UpdateKeys()
	names := map[string]iter.Seq[string]{
		"RemoveRequest": maps.Keys(removeFields), "RenameRequest": maps.Keys(renameFields), "UndoRequest": maps.Keys(undoFields),
		"SaveRequest": slices.Values(saveFields), "SubjectUpdate": slices.Values(updateFields),
		"TableUpdate": slices.Values(table), "IndicatorUpdate": slices.Values(indicator), "Formula": slices.Values(formula),
		"Calendar": slices.Values(calendar), "SavedScreen": maps.Keys(savedFields),
		"Selection": slices.Values(criterionFields), "ScreenQuery": maps.Keys(backtestFields),
		"Universe": maps.Keys(universeFields), "ScreenColumn": maps.Keys(columnFields), "ScreenFilter": maps.Keys(screenFilterFields),
		"ExplainQuery": maps.Keys(explainFields), "GroupsQuery": maps.Keys(groupsFields), "ReturnsQuery": maps.Keys(returnsFields),
		"HistoryQuery": maps.Keys(historyFields), "RowsRequest": maps.Keys(rowsFields), "WatchRequest": maps.Keys(watchesFields), "Watch": maps.Keys(watchFields),
		"SortKey": maps.Keys(sortKeyFields), "TopPer": maps.Keys(topPerFields), "PanelQuery": maps.Keys(panelFields),
	}[schema]
	if names == nil {
		return nil
	}
	return slices.Sorted(names)
}
