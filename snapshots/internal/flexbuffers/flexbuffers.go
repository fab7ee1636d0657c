package flexbuffers

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// A Kind is the type of a Value, independent of how the value is encoded.
type Kind uint8

// The kinds of values. String includes map keys, and Vector includes typed and fixed-length
// vectors.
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

// The type codes of the FlexBuffers format. Typed vectors start at typeVectorInt, and fixed-length
// vectors of two to four numbers at typeVectorInt2.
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

// A Value is a view of one value in a buffer. The bounds that its accessors rely on are already
// checked. The zero Value has kind Null.
type Value struct {
	data         []byte // the whole buffer
	kind         Kind
	bits         uint64 // content of an Int, Uint, Float or Bool
	offset       int    // first byte of a String or Blob, or first slot of a Map or Vector
	count        int    // bytes of a String or Blob, or elements of a Map or Vector
	headerOffset int    // first byte of a Map or Vector, including its header
	slotWidth    int    // width of an element slot, in bytes
	elementType  byte   // element type of a typed vector; 0 if each element has its own type
	keysOffset   int    // first slot of the key vector of a Map
	keyWidth     int    // width of a slot in the key vector, in bytes
}

var (
	errTooShort     = errors.New("flexbuffers: too short")
	errOutOfBounds  = errors.New("flexbuffers: a value lies outside of the buffer, or not before what contains it")
	errInvalidWidth = errors.New("flexbuffers: invalid byte width")
)

func isValidWidth(n uint64) bool { return n == 1 || n == 2 || n == 4 || n == 8 }

// Root returns the root value of a FlexBuffers buffer, or an error if that value is malformed.
// Children are validated when they are accessed.
func Root(data []byte) (Value, error) {
	if len(data) < 3 {
		return Value{}, errTooShort
	}
	width := int(data[len(data)-1])
	packed := data[len(data)-2]
	slot := len(data) - 2 - width
	if !isValidWidth(uint64(width)) {
		return Value{}, errInvalidWidth
	}
	if slot < 0 {
		return Value{}, errTooShort
	}
	return decodeSlot(data, slot, width, packed, slot)
}

// decodeSlot decodes the value in the slot of width bytes at offset slot. packed is the slot's
// packed type byte. limit is the start of the slot's container: a value stored out of line must not
// begin after limit.
func decodeSlot(data []byte, slot, width int, packed byte, limit int) (Value, error) {
	value := Value{data: data}
	typ := packed >> 2
	childWidth := 1 << (packed & 3) // byte width of the value that the slot points to
	if typ <= typeFloat || typ == typeBool {
		err := value.decodeScalar(typ, slot, width)
		return value, err
	}
	var err error
	value.offset, err = followOffset(data, slot, width, limit)
	if err != nil {
		return value, err
	}
	err = value.decodeOutOfLine(typ, childWidth)
	return value, err
}

// decodeOutOfLine sets v to the value of type typ at v.offset, whose byte width is childWidth.
func (v *Value) decodeOutOfLine(typ byte, childWidth int) (err error) {
	switch {
	case typ == typeKey:
		v.kind = String
		v.count, err = keyLength(v.data, v.offset)
		return err
	case typ == typeString:
		v.kind = String
		return v.decodeLength(childWidth, 1)
	case typ == typeBlob:
		v.kind = Blob
		return v.decodeLength(childWidth, 1)
	case typ >= typeIndirectInt && typ < typeMap:
		if childWidth > len(v.data)-v.offset {
			return errOutOfBounds
		}
		return v.decodeScalar(typ-typeIndirectInt+typeInt, v.offset, childWidth)
	case typ == typeMap:
		return v.decodeMap(childWidth)
	}
	return v.decodeVector(typ, childWidth)
}

// decodeMap sets v to the map at v.offset, whose slots have childWidth bytes.
func (v *Value) decodeMap(childWidth int) error {
	const headerSlots = 3 // the offset of the keys, their width, and the length
	v.kind = Map
	v.slotWidth = childWidth
	v.headerOffset = v.offset - headerSlots*childWidth
	if err := v.decodeLength(childWidth, childWidth+1); err != nil { // each element also has a type byte
		return err
	}
	return v.locateKeys()
}

// decodeVector sets v to the vector of type typ at v.offset, whose slots have childWidth bytes.
func (v *Value) decodeVector(typ byte, childWidth int) error {
	v.kind = Vector
	v.slotWidth = childWidth
	v.headerOffset = v.offset - childWidth
	switch {
	case typ == typeVector:
		return v.decodeLength(childWidth, childWidth+1)
	case typ >= typeVectorInt && typ <= typeVectorKey:
		v.elementType = typ - typeVectorInt + typeInt
	case typ == typeVectorBool:
		v.elementType = typeBool
	case typ >= typeVectorInt2 && typ <= typeVectorEnd:
		// The codes cycle through int, uint and float, for the lengths 2, 3 and 4.
		v.elementType = (typ-typeVectorInt2)%3 + typeInt
		v.count = int(typ-typeVectorInt2)/3 + 2
		v.headerOffset = v.offset
		if v.count*childWidth > len(v.data)-v.offset {
			return errOutOfBounds
		}
		return nil
	default:
		return fmt.Errorf("flexbuffers: unknown type %d", typ)
	}
	return v.decodeLength(childWidth, childWidth)
}

// decodeScalar sets v to the null, number or boolean of type typ that occupies width bytes at
// offset.
func (v *Value) decodeScalar(typ byte, offset, width int) error {
	v.bits = readUint(v.data, offset, width)
	switch typ {
	case typeInt:
		shift := 64 - 8*width
		v.kind = Int
		v.bits = uint64(int64(v.bits<<shift) >> shift) // extends the sign
	case typeUint:
		v.kind = Uint
	case typeBool:
		v.kind = Bool
	case typeFloat:
		v.kind = Float
		if width < 4 {
			return errInvalidWidth
		} else if width == 4 {
			v.bits = math.Float64bits(float64(math.Float32frombits(uint32(v.bits))))
		}
	}
	return nil
}

// decodeLength reads the length prefix of width bytes that precedes v's first element, and checks
// that so many elements of elementSize bytes fit in the buffer.
func (v *Value) decodeLength(width, elementSize int) error {
	if v.offset < width || v.headerOffset < 0 {
		return errOutOfBounds
	}
	n := readUint(v.data, v.offset-width, width)
	if n > uint64((len(v.data)-v.offset)/elementSize) {
		return errOutOfBounds
	}
	v.count = int(n)
	return nil
}

// locateKeys reads the offset and slot width of a Map's key vector from the Map's header.
func (v *Value) locateKeys() (err error) {
	keyWidth := readUint(v.data, v.offset-2*v.slotWidth, v.slotWidth)
	if !isValidWidth(keyWidth) {
		return errInvalidWidth
	}
	v.keyWidth = int(keyWidth)
	v.keysOffset, err = followOffset(v.data, v.headerOffset, v.slotWidth, v.headerOffset)
	if err == nil && v.count > (v.headerOffset-v.keysOffset)/v.keyWidth {
		return errOutOfBounds
	}
	return err
}

// followOffset returns the position that the backward offset in a slot points to. The position must
// not exceed limit; an empty value can start exactly at limit.
func followOffset(data []byte, slot, width, limit int) (int, error) {
	offset := readUint(data, slot, width)
	if offset > uint64(slot) || slot-int(offset) > limit {
		return 0, errOutOfBounds
	}
	return slot - int(offset), nil
}

func keyLength(data []byte, offset int) (int, error) {
	n := bytes.IndexByte(data[offset:], 0)
	if n < 0 {
		return 0, errors.New("flexbuffers: a key is not terminated")
	}
	return n, nil
}

func readUint(data []byte, offset, width int) uint64 {
	var number [8]byte
	copy(number[:], data[offset:offset+width])
	return binary.LittleEndian.Uint64(number[:])
}

// Kind returns the kind of v.
func (v Value) Kind() Kind { return v.kind }

// Int returns the number in a value of kind Int.
func (v Value) Int() int64 { return int64(v.bits) }

// Uint returns the number in a value of kind Uint.
func (v Value) Uint() uint64 { return v.bits }

// Float returns the number in a value of kind Float.
func (v Value) Float() float64 { return math.Float64frombits(v.bits) }

// Bool returns the boolean in a value of kind Bool.
func (v Value) Bool() bool { return v.bits != 0 }

// Bytes returns the content of a String or Blob, and nil for other kinds. A String is not checked
// for valid UTF-8.
func (v Value) Bytes() []byte {
	if v.kind != String && v.kind != Blob {
		return nil
	}
	return v.data[v.offset : v.offset+v.count]
}

// Len returns the number of elements in a Map or Vector, or the number of bytes in a String or
// Blob.
func (v Value) Len() int { return v.count }

// Element returns element i of a Map or Vector. i must be less than Len().
func (v Value) Element(i int) (Value, error) {
	packed := v.elementType << 2
	if v.elementType == 0 {
		packed = v.data[v.offset+v.count*v.slotWidth+i]
	}
	return decodeSlot(v.data, v.offset+i*v.slotWidth, v.slotWidth, packed, v.headerOffset)
}

// Key returns key i of a Map. i must be less than Len(). Encoders sort keys bytewise, but the order
// is not verified.
func (v Value) Key(i int) ([]byte, error) {
	offset, err := followOffset(v.data, v.keysOffset+i*v.keyWidth, v.keyWidth, v.keysOffset)
	if err != nil {
		return nil, err
	}
	n, err := keyLength(v.data, offset)
	return v.data[offset : offset+n], err
}

// IndexOf returns the index of key in a Map, or -1 if key is absent or v is not a Map.
func (v Value) IndexOf(key string) int {
	for i := 0; v.kind == Map && i < v.count; i++ {
		if found, err := v.Key(i); err == nil && string(found) == key {
			return i
		}
	}
	return -1
}

// Field returns the value of key in a Map, or a Null value if key is absent. Decoding errors are
// ignored.
func (v Value) Field(key string) Value {
	if i := v.IndexOf(key); i >= 0 {
		field, _ := v.Element(i)
		return field
	}
	return Value{}
}
