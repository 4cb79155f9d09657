package machine

// The tests are in package machine_test, because fsmtest imports this package.
var (
	Kinds          = kinds
	KindsByName    = kindsByName
	KindsByType    = kindsByType
	ApplyEntry     = applyEntry
	CheckNewName   = checkNewName
	DropOldAnswers = dropOldAnswers
)

const KeepAnswersFor = keepAnswersFor
