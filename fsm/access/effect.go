package access

// EffectsSince is the version of the stored formats from which on the effects of a command decide
// which rights it needs, and approvals need two independent accounts. Older logs contain changes
// that these rules refuse.
const EffectsSince = 7
