// Package flexbuffers reads FlexBuffers, the self-describing binary form in which Restate keeps most metadata values.
//
// It holds nothing but the bytes it is given, and trusts none of them: whatever an accessor returns lies within them. What
// a value contains stands before it, as every writer of the format lays it out, so that no value can contain itself;
// but values may share their contents, and whoever walks over all of them has to bound the walk.
package flexbuffers

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// A Kind is what a value is.
type Kind uint8

// The kinds of values. String stands for keys as well, Vector for vectors of every element type.
const (
	Null Kind = iota
	Int
	Uint
	Float
	Bool
	String
	Blob
	Map
	Vector
)

// The types of the format. From typeVectorInt on come vectors of one type, and from typeVectorInt2 on those of two to four
// numbers.
const (
	typeInt         = 1
	typeUint        = 2
	typeFloat       = 3
	typeKey         = 4
	typeString      = 5
	typeIndirectInt = 6
	typeMap         = 9
	typeVector      = 10
	typeVectorInt   = 11
	typeVectorKey   = 14
	typeVectorInt2  = 16
	typeVectorEnd   = 24
	typeBlob        = 25
	typeBool        = 26
	typeVectorBool  = 36
)

// A Value is one value of a buffer, with everything checked that its accessors rely on. It shares the buffer's memory.
type Value struct {
	data  []byte // the whole buffer
	kind  Kind
	bits  uint64 // of a number or a Bool
	at    int    // the first byte of a text, or the first slot of a Map or Vector
	n     int    // the bytes of a text, the elements of a Map or Vector
	start int    // the first byte that belongs to a Map or Vector, its header included
	width int    // of a slot, in bytes
	one   byte   // the type of all elements; 0 where each has its own
	keys  int    // the first slot of the keys of a Map
	keyW  int    // the width of such a slot
}

var (
	errShort  = errors.New("flexbuffers: too short")
	errBounds = errors.New("flexbuffers: a value lies outside of the buffer, or not before what contains it")
	errWidth  = errors.New("flexbuffers: a width that no value has")
)

func isWidth(n uint64) bool { return n == 1 || n == 2 || n == 4 || n == 8 }

// Root returns the value that a buffer holds.
func Root(data []byte) (Value, error) {
	if len(data) < 3 {
		return Value{}, errShort
	}
	width, packed := int(data[len(data)-1]), data[len(data)-2]
	slot := len(data) - 2 - width
	if !isWidth(uint64(width)) {
		return Value{}, errWidth
	}
	if slot < 0 {
		return Value{}, errShort
	}
	return read(data, slot, width, packed, slot)
}

// read returns the value whose slot is given. What does not fit into the slot stands
// before the given limit, which is where that begins which the slot belongs to.
func read(data []byte, slot, width int, packed byte, limit int) (Value, error) {
	v := Value{data: data}
	typ, own := packed>>2, 1<<(packed&3) // own is the width of what the slot points to
	if typ <= typeFloat || typ == typeBool {
		return v, v.number(typ, slot, width)
	}
	var err error
	if v.at, err = target(data, slot, width, limit); err != nil {
		return v, err
	}
	switch {
	case typ == typeKey:
		v.kind = String
		v.n, err = keyLength(data, v.at)
		return v, err
	case typ == typeString, typ == typeBlob:
		v.kind = String
		if typ == typeBlob {
			v.kind = Blob
		}
		return v, v.length(own, 1)
	case typ >= typeIndirectInt && typ < typeMap:
		if own > len(data)-v.at {
			return v, errBounds
		}
		return v, v.number(typ-typeIndirectInt+typeInt, v.at, own)
	case typ == typeMap:
		v.kind = Map
		v.width = own
		v.start = v.at - 3*own
		if err = v.length(own, own+1); err == nil {
			err = v.readKeys()
		}
		return v, err
	}
	v.kind = Vector
	v.width = own
	v.start = v.at - own
	switch {
	case typ == typeVector:
		return v, v.length(own, own+1)
	case typ >= typeVectorInt && typ <= typeVectorKey:
		v.one = typ - typeVectorInt + typeInt
	case typ == typeVectorBool:
		v.one = typeBool
	case typ >= typeVectorInt2 && typ <= typeVectorEnd:
		v.one = (typ-typeVectorInt2)%3 + typeInt
		v.n = int(typ-typeVectorInt2)/3 + 2
		v.start = v.at
		if v.n*own > len(data)-v.at {
			return v, errBounds
		}
		return v, nil
	default:
		return v, fmt.Errorf("flexbuffers: type %d is not known", typ)
	}
	return v, v.length(own, own)
}

// number reads what stands in a slot.
func (v *Value) number(typ byte, at, width int) error {
	v.bits = unsigned(v.data, at, width)
	switch typ {
	case typeInt:
		shift := 64 - 8*width
		v.kind, v.bits = Int, uint64(int64(v.bits<<shift)>>shift)
	case typeUint:
		v.kind = Uint
	case typeBool:
		v.kind = Bool
	case typeFloat:
		v.kind = Float
		if width < 4 {
			return errWidth
		} else if width == 4 {
			v.bits = math.Float64bits(float64(math.Float32frombits(uint32(v.bits))))
		}
	}
	return nil
}

// length reads how many elements there are, which stands before the first one, and checks that they are there. Each takes the
// given number of bytes.
func (v *Value) length(width, each int) error {
	if v.at < width || v.start < 0 {
		return errBounds
	}
	n := unsigned(v.data, v.at-width, width)
	if n > uint64((len(v.data)-v.at)/each) {
		return errBounds
	}
	v.n = int(n)
	return nil
}

// readKeys finds the keys of a Map, whose place and width stand before it.
func (v *Value) readKeys() (err error) {
	keyWidth := unsigned(v.data, v.at-2*v.width, v.width)
	if !isWidth(keyWidth) {
		return errWidth
	}
	v.keyW = int(keyWidth)
	if v.keys, err = target(v.data, v.start, v.width, v.start); err == nil && v.n > (v.start-v.keys)/v.keyW {
		err = errBounds
	}
	return err
}

// target follows the offset in a slot, which leads backwards, to before the limit; what is empty may stand at the limit.
func target(data []byte, slot, width, limit int) (int, error) {
	offset := unsigned(data, slot, width)
	if offset > uint64(slot) || slot-int(offset) > limit {
		return 0, errBounds
	}
	return slot - int(offset), nil
}

func keyLength(data []byte, at int) (int, error) {
	n := bytes.IndexByte(data[at:], 0)
	if n < 0 {
		return 0, errors.New("flexbuffers: a key has no end")
	}
	return n, nil
}

func unsigned(data []byte, at, width int) uint64 {
	var number [8]byte
	copy(number[:], data[at:at+width])
	return binary.LittleEndian.Uint64(number[:])
}

// Kind is what the value is.
func (v Value) Kind() Kind { return v.kind }

// Int is the number of a value of kind Int.
func (v Value) Int() int64 { return int64(v.bits) }

// Uint is the number of a value of kind Uint.
func (v Value) Uint() uint64 { return v.bits }

// Float is the number of a value of kind Float.
func (v Value) Float() float64 { return math.Float64frombits(v.bits) }

// Bool is the value of a value of kind Bool.
func (v Value) Bool() bool { return v.bits != 0 }

// Bytes are those of a String or Blob. Nothing says that a String is UTF-8.
func (v Value) Bytes() []byte {
	if v.kind != String && v.kind != Blob {
		return nil
	}
	return v.data[v.at : v.at+v.n]
}

// Len is the number of elements of a Map or Vector, and of bytes of a String or Blob.
func (v Value) Len() int { return v.n }

// Element returns the i-th element of a Map or Vector, from 0 to Len()-1.
func (v Value) Element(i int) (Value, error) {
	packed := v.one << 2
	if v.one == 0 {
		packed = v.data[v.at+v.n*v.width+i]
	}
	return read(v.data, v.at+i*v.width, v.width, packed, v.start)
}

// Key returns the i-th key of a Map, from 0 to Len()-1. Writers of the format sort the keys by their bytes; nothing says
// that this one did.
func (v Value) Key(i int) ([]byte, error) {
	at, err := target(v.data, v.keys+i*v.keyW, v.keyW, v.keys)
	if err != nil {
		return nil, err
	}
	n, err := keyLength(v.data, at)
	return v.data[at : at+n], err
}

// Find returns the place of a key in a Map, or -1.
func (v Value) Find(key string) int {
	for i := 0; v.kind == Map && i < v.n; i++ {
		if found, err := v.Key(i); err == nil && string(found) == key {
			return i
		}
	}
	return -1
}

// Field returns the value of a key in a Map; Null where there is none that can be read.
func (v Value) Field(key string) Value {
	if i := v.Find(key); i >= 0 {
		field, _ := v.Element(i)
		return field
	}
	return Value{}
}
