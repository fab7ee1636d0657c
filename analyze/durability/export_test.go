package durability

// AllInferences lets tests check that they cover every inference.
var AllInferences = inferences
