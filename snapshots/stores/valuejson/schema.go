package valuejson

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"sync"

	"github.com/klauspost/compress/zstd"

	"restate-lint/snapshots/internal/wire"
)

// CodecSchema is the codec of a schema registry in the compact encoding, which Restate 1.8 introduced: Bilrost in one frame of Zstandard.
const CodecSchema = 8

// maxSchema bounds the unpacked registry, in bytes. Restate sends no document that is larger.
const maxSchema = 64 << 20

var schemaDecoder = sync.OnceValue(func() *zstd.Decoder {
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxMemory(maxSchema)) // no option can be wrong
	return decoder
})

// newSchema prints what a compact registry says of services, where they run and what feeds them, named as in the JSON form. Values of headers and
// properties may be secrets, and are left out.
func newSchema(packed []byte) (*Value, error) {
	var header zstd.Header
	if err := header.Decode(packed); err != nil {
		return nil, fmt.Errorf("the compressed value is damaged: %w", err)
	}
	if header.FrameContentSize > uint64(1024*len(packed)) {
		return nil, errBudget
	}
	text, err := schemaDecoder().DecodeAll(packed, nil)
	if err != nil { // etcdctl ends what it prints with a new line
		text, err = schemaDecoder().DecodeAll(bytes.TrimSuffix(packed, []byte("\n")), nil)
	}
	if err != nil {
		return nil, fmt.Errorf("the compressed value is damaged: %w", err)
	}
	p, root := &schemaPrinter{most: budget(len(text))}, wire.Bilrost(text)
	p.printf(`{"version":%d`, min(root.Number(1), math.MaxUint32))
	p.each("deployments_v2", root, 2, func(_ []byte, deployment wire.Message) {
		p.printf(`"id":"dp_1%s","sdk_version":%s`, id(deployment), quoted(deployment, 6))
		if len(deployment.Content(2)) > 0 { // others are functions of AWS Lambda
			p.printf(`,"ty":{"Http":{"address":%s}}`, quoted(deployment.Message(2), 1))
		}
		protocols := deployment.Message(5) // signed numbers, twice their value
		p.printf(`,"supported_protocol_versions":{"start":%d,"end":%d},"delivery_options":{`, protocols.Number(0)/2, protocols.Number(1)/2)
		p.names("additional_headers", deployment.Message(4), 1)
		p.printf("}")
		p.each("services", deployment, 9, func(_ []byte, service wire.Message) {
			p.printf(`"name":%s,"revision":%d,"public":%t,"enable_lazy_state":%t`,
				quoted(service, 1), service.Number(6), service.Number(7) != 0, service.Number(13) != 0)
			p.each("handlers", service, 2, func(name []byte, handler wire.Message) {
				p.printf(`"name":%s,"enable_lazy_state":%t`, appendString(nil, name), handler.Number(12) != 0)
			})
		})
	})
	p.each("subscriptions", root, 3, func(_ []byte, subscription wire.Message) {
		source, targets := subscription.Message(2), subscription.Message(3).Message(1)
		p.printf(`"id":"sub_1%s","source":{"Kafka":{"cluster":%s,"topic":%s}},`, id(subscription), quoted(source, 1), quoted(source, 2))
		for _, kind := range []uint64{1, 2, 3} { // service, virtual object, workflow: one of them is there
			if sink := targets.Message(kind); targets.Content(kind) != nil {
				p.printf(`"sink":{"name":%s,"handler":%s},`, quoted(sink, 1), quoted(sink, 2))
			}
		}
		p.names("metadata", subscription, 4)
	})
	p.each("kafka_clusters", root, 4, func(name []byte, cluster wire.Message) {
		p.printf(`"name":%s,`, appendString(nil, name))
		p.names("properties", cluster, 2)
	})
	p.printf("}")
	switch {
	case root.Err() != nil:
		return nil, root.Err()
	case len(p.out) > p.most:
		return nil, errBudget
	}
	return FromJSON(p.out)
}

// A schemaPrinter writes JSON, up to some bytes.
type schemaPrinter printer

func (p *schemaPrinter) printf(format string, args ...any) {
	p.out = fmt.Appendf(p.out, format, args...)
}

// entries goes through a map.
func (p *schemaPrinter) entries(m wire.Message, tag uint64, write func(key, value []byte)) {
	for key, value := range m.Pairs(tag) {
		if len(p.out) > p.most {
			return
		}
		write(key, value)
		p.out = append(p.out, ',')
	}
	p.out = bytes.TrimSuffix(p.out, []byte(","))
}

func (p *schemaPrinter) each(name string, m wire.Message, tag uint64, write func(key []byte, value wire.Message)) {
	p.printf(`,%q:[`, name)
	p.entries(m, tag, func(key, value []byte) {
		p.printf("{")
		write(key, m.Parse(value))
		p.printf("}")
	})
	p.printf("]")
}

// names prints the keys of a map without their values.
func (p *schemaPrinter) names(name string, m wire.Message, tag uint64) {
	p.printf(`%q:{`, name)
	p.entries(m, tag, func(key, _ []byte) { p.printf(`%s:"***"`, appendString(nil, key)) })
	p.printf("}")
}

// id is the text of the id in the first field, which is two numbers: all bytes in reverse order, as 22 digits in base 62.
func id(m wire.Message) string {
	halves := m.Message(1).Message(0)
	reversed := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, halves.Number(1)), halves.Number(0))
	return fmt.Sprintf("%022s", new(big.Int).SetBytes(reversed).Text(62))
}

func quoted(m wire.Message, tag uint64) []byte { return appendString(nil, m.Content(tag)) }
