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

// CodecCompactSchema is the codec byte of the compact schema registry encoding, introduced in
// Restate 1.8: a Bilrost message in one Zstandard frame.
const CodecCompactSchema = 8

// maxSchemaBytes limits the decompressed size of a schema registry. Restate does not send larger
// documents.
const maxSchemaBytes = 64 << 20

var schemaDecoder = sync.OnceValue(func() *zstd.Decoder {
	// the options are constant and valid
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxMemory(maxSchemaBytes))
	return decoder
})

// renderCompactSchema renders the deployments, services, subscriptions and Kafka clusters of a
// compact schema registry, with the field names of the JSON encoding. It masks the values of
// headers and properties, which may be secrets.
func renderCompactSchema(compressed []byte) (*Value, error) {
	var header zstd.Header
	if err := header.Decode(compressed); err != nil {
		return nil, fmt.Errorf("the compressed value is damaged: %w", err)
	}
	if header.FrameContentSize > uint64(1024*len(compressed)) {
		return nil, errOutputTooLarge
	}
	if header.FrameContentSize > maxSchemaBytes {
		return nil, fmt.Errorf("the schema registry exceeds the limit of %d MiB", maxSchemaBytes>>20)
	}
	text, err := schemaDecoder().DecodeAll(compressed, nil)
	if err != nil { // retry without the newline that etcdctl appends
		text, err = schemaDecoder().DecodeAll(bytes.TrimSuffix(compressed, []byte("\n")), nil)
	}
	if err != nil {
		return nil, fmt.Errorf("the compressed value is damaged: %w", err)
	}
	schema := &schemaPrinter{maxBytes: maxOutputSize(len(text))}
	root := wire.Bilrost(text)
	schema.printf(`{"version":%d`, min(root.Number(1), math.MaxUint32))
	schema.writeObjectArray("deployments_v2", root, 2, schema.writeDeployment)
	schema.writeObjectArray("subscriptions", root, 3, schema.writeSubscription)
	schema.writeObjectArray("kafka_clusters", root, 4, schema.writeKafkaCluster)
	schema.printf("}")
	switch {
	case root.Err() != nil:
		return nil, root.Err()
	case len(schema.out) > schema.maxBytes:
		return nil, errOutputTooLarge
	}
	return FromJSON(schema.out)
}

// A schemaPrinter writes a compact schema registry as unindented JSON, up to a size limit.
type schemaPrinter printer

func (p *schemaPrinter) writeDeployment(_ []byte, deployment wire.Message) {
	const httpField, deliveryOptionsField, protocolsField, sdkField, servicesField = 2, 4, 5, 6, 9
	p.printf(`"id":"dp_1%s","sdk_version":%s`, formatResourceID(deployment), quoteField(deployment, sdkField))
	if len(deployment.Bytes(httpField)) > 0 { // other deployments are AWS Lambda functions
		p.printf(`,"ty":{"Http":{"address":%s}}`, quoteField(deployment.Message(httpField), 1))
	}
	protocols := deployment.Message(protocolsField) // zigzag-encoded, so non-negative values are doubled
	p.printf(`,"supported_protocol_versions":{"start":%d,"end":%d},"delivery_options":{`,
		protocols.Number(0)/2, protocols.Number(1)/2)
	p.writeMaskedMap("additional_headers", deployment.Message(deliveryOptionsField), 1)
	p.printf("}")
	p.writeObjectArray("services", deployment, servicesField, p.writeService)
}

func (p *schemaPrinter) writeService(_ []byte, service wire.Message) {
	const nameField, handlersField, revisionField, publicField, lazyStateField = 1, 2, 6, 7, 13
	p.printf(`"name":%s,"revision":%d,"public":%t,"enable_lazy_state":%t`, quoteField(service, nameField),
		service.Number(revisionField), service.Number(publicField) != 0, service.Number(lazyStateField) != 0)
	p.writeObjectArray("handlers", service, handlersField, p.writeHandler)
}

func (p *schemaPrinter) writeHandler(name []byte, handler wire.Message) {
	const lazyStateField = 12
	p.printf(`"name":%s,"enable_lazy_state":%t`, appendString(nil, name), handler.Number(lazyStateField) != 0)
}

func (p *schemaPrinter) writeSubscription(_ []byte, subscription wire.Message) {
	source := subscription.Message(2)
	targets := subscription.Message(3).Message(1)
	p.printf(`"id":"sub_1%s","source":{"Kafka":{"cluster":%s,"topic":%s}},`, formatResourceID(subscription),
		quoteField(source, 1), quoteField(source, 2))
	// service, virtual object, workflow: one of them is there
	for _, kind := range []uint64{1, 2, 3} {
		if sink := targets.Message(kind); targets.Bytes(kind) != nil {
			p.printf(`"sink":{"name":%s,"handler":%s},`, quoteField(sink, 1), quoteField(sink, 2))
		}
	}
	p.writeMaskedMap("metadata", subscription, 4)
}

func (p *schemaPrinter) writeKafkaCluster(name []byte, cluster wire.Message) {
	p.printf(`"name":%s,`, appendString(nil, name))
	p.writeMaskedMap("properties", cluster, 2)
}

func (p *schemaPrinter) printf(format string, args ...any) {
	p.out = fmt.Appendf(p.out, format, args...)
}

// writeMapEntries calls write for each entry of the Bilrost map in field tag, and separates the
// results with commas. It stops at the size limit.
func (p *schemaPrinter) writeMapEntries(message wire.Message, tag uint64, write func(key, value []byte)) {
	for key, value := range message.MapEntries(tag) {
		if len(p.out) > p.maxBytes {
			return
		}
		write(key, value)
		p.out = append(p.out, ',')
	}
	p.out = bytes.TrimSuffix(p.out, []byte(","))
}

// writeObjectArray writes a comma and a JSON field with an array that has one object per entry of
// the Bilrost map in field tag. write emits the fields of each object.
func (p *schemaPrinter) writeObjectArray(
	name string, message wire.Message, tag uint64, write func(key []byte, value wire.Message),
) {
	p.printf(`,%q:[`, name)
	p.writeMapEntries(message, tag, func(key, value []byte) {
		p.printf("{")
		write(key, message.ParseNested(value))
		p.printf("}")
	})
	p.printf("]")
}

// writeMaskedMap writes a JSON field with the keys of the Bilrost map in field tag, and "***" for
// each value.
func (p *schemaPrinter) writeMaskedMap(name string, message wire.Message, tag uint64) {
	p.printf(`%q:{`, name)
	p.writeMapEntries(message, tag, func(key, _ []byte) { p.printf(`%s:"***"`, appendString(nil, key)) })
	p.printf("}")
}

// formatResourceID formats the 128-bit id in field 1 of message, which is stored as two 64-bit
// halves, as Restate does: with its bytes reversed, as 22 base-62 digits.
func formatResourceID(message wire.Message) string {
	halves := message.Message(1).Message(0)
	reversed := binary.LittleEndian.AppendUint64(nil, halves.Number(1))
	reversed = binary.LittleEndian.AppendUint64(reversed, halves.Number(0))
	return fmt.Sprintf("%022s", new(big.Int).SetBytes(reversed).Text(62))
}

func quoteField(message wire.Message, tag uint64) []byte {
	return appendString(nil, message.Bytes(tag))
}
