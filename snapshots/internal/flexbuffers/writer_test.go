package flexbuffers

import (
	"encoding/binary"
	"math"
	"slices"
)

// A writer is a FlexBuffers encoder for tests, with a configurable minimum slot width.
type writer struct {
	data       []byte
	keyOffsets map[string]int
}

// A slotValue is the content of a slot: an inline scalar, or a reference to a value that is already
// written.
type slotValue struct {
	typ    byte
	width  int // byte width of the referenced value
	inline bool
	bits   uint64
	offset int
}

func fitsWidth(bits uint64, signed bool, width int) bool {
	if width == 8 {
		return true
	}
	if signed {
		return int64(bits)<<(64-8*width)>>(64-8*width) == int64(bits)
	}
	return bits>>(8*width) == 0
}

func (w *writer) writeUint(bits uint64, width int) {
	w.data = append(w.data, binary.LittleEndian.AppendUint64(nil, bits)[:width]...)
}

// writeSlot appends a slot of width bytes, and reports whether p fits into it.
func (w *writer) writeSlot(p slotValue, width int) (ok bool) {
	bits := p.bits
	if !p.inline {
		bits = uint64(len(w.data) - p.offset)
	}
	ok = fitsWidth(bits, p.inline && p.typ == typeInt, width) && !(p.inline && p.typ == typeFloat && width < 8)
	w.writeUint(bits, width)
	return ok
}

// writeVector appends a vector or, if keys is not nil, the values of a map. It doubles width until
// all slots fit.
func (w *writer) writeVector(slots []slotValue, keys *slotValue, width int) slotValue {
	for ; ; width *= 2 {
		before, ok := len(w.data), true
		if keys != nil {
			ok = w.writeSlot(slotValue{offset: keys.offset}, width)
			w.writeUint(uint64(keys.width), width)
		}
		ok = fitsWidth(uint64(len(slots)), false, width) && ok
		w.writeUint(uint64(len(slots)), width)
		at := len(w.data)
		for _, p := range slots {
			ok = w.writeSlot(p, width) && ok
		}
		if !ok {
			w.data = w.data[:before]
			continue
		}
		for _, p := range slots {
			w.data = append(w.data, p.typ<<2|log2(p.width))
		}
		result := slotValue{typ: typeVector, width: width, offset: at}
		if keys != nil {
			result.typ = typeMap
		}
		return result
	}
}

func log2(width int) byte { return byte(slices.Index([]int{1, 2, 4, 8}, max(width, 1))) }

func (w *writer) writeKey(key string) slotValue {
	if at, ok := w.keyOffsets[key]; ok {
		return slotValue{typ: typeKey, width: 1, offset: at}
	}
	if w.keyOffsets == nil {
		w.keyOffsets = make(map[string]int)
	}
	w.keyOffsets[key] = len(w.data)
	w.data = append(append(w.data, key...), 0)
	return slotValue{typ: typeKey, width: 1, offset: w.keyOffsets[key]}
}

// write encodes a nil, bool, int64, uint64, float64, string, []byte, []any or map[string]any.
func (w *writer) write(value any, width int) slotValue {
	switch v := value.(type) {
	case bool:
		p := slotValue{typ: typeBool, inline: true}
		if v {
			p.bits = 1
		}
		return p
	case int64:
		return slotValue{typ: typeInt, inline: true, bits: uint64(v)}
	case uint64:
		return slotValue{typ: typeUint, inline: true, bits: v}
	case float64:
		return slotValue{typ: typeFloat, inline: true, bits: math.Float64bits(v)}
	case string:
		return w.writeBytes([]byte(v), typeString, width)
	case []byte:
		return w.writeBytes(v, typeBlob, width)
	case []any:
		slots := make([]slotValue, len(v))
		for i := range v {
			slots[i] = w.write(v[i], width)
		}
		return w.writeVector(slots, nil, width)
	case map[string]any:
		names := make([]string, 0, len(v))
		for name := range v {
			names = append(names, name)
		}
		slices.Sort(names)
		keys, slots := make([]slotValue, len(names)), make([]slotValue, len(names))
		for i, name := range names {
			keys[i], slots[i] = w.writeKey(name), w.write(v[name], width)
		}
		vector := w.writeVector(keys, nil, width)
		w.data = w.data[:len(w.data)-len(keys)] // a key vector has no type bytes
		return w.writeVector(slots, &vector, width)
	}
	return slotValue{inline: true}
}

func (w *writer) writeBytes(text []byte, typ byte, width int) slotValue {
	for !fitsWidth(uint64(len(text)), false, width) {
		width *= 2
	}
	w.writeUint(uint64(len(text)), width)
	at := len(w.data)
	w.data = append(append(w.data, text...), 0)
	return slotValue{typ: typ, width: width, offset: at}
}

// encode returns a FlexBuffers buffer with value as its root, using slots of at least width bytes.
func encode(value any, width int) []byte {
	w := &writer{}
	root := w.write(value, width)
	for before := len(w.data); ; width *= 2 {
		if w.writeSlot(root, width) {
			w.data = append(w.data, root.typ<<2|log2(root.width), byte(width))
			return w.data
		}
		w.data = w.data[:before]
	}
}
