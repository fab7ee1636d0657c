package cluster

var NodesetSize = nodesetSize

func (state StorageState) Authoritative() bool { return state.isAuthoritative() }

func (state StorageState) CanRespond() bool { return state.canRespond() }
