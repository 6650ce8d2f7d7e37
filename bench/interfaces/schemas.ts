/** `--encode` and `--decode`, beside the library with each format's usual package. */
import { Ajv } from 'ajv';
import avsc from 'avsc';
import protobuf from 'protobufjs';
import { withSchemaId } from '../../schemas/records/wireFormat.ts';
import { countItems, createTopic, printing, send, timed, writing } from './feature.ts';
import type { Feature, Fixture } from './feature.ts';
import { STATUSES } from './input.ts';
import { sendingFile } from './records.ts';

/** The magic byte and the schema's id. */
const PREFIX_BYTES = 5;

const AVRO = `{"type": "record", "name": "Order", "fields": [
  {"name": "id", "type": "long"},
  {"name": "customer", "type": "string"},
  {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ${JSON.stringify(STATUSES)}}},
  {"name": "isGift", "type": "boolean"},
  {"name": "note", "type": ["null", "string"]},
  {"name": "items", "type": {"type": "array", "items": {"type": "record", "name": "Item", "fields": [
    {"name": "sku", "type": "string"},
    {"name": "quantity", "type": "int"},
    {"name": "price", "type": "double"}]}}}]}`;

const PROTOBUF = `syntax = "proto3";
message Order {
  int64 id = 1; string customer = 2; Status status = 3; bool isGift = 4; optional string note = 5;
  repeated Item items = 6;
}
message Item { string sku = 1; int32 quantity = 2; double price = 3; }
enum Status { ${STATUSES.map((name, at) => `${name} = ${at};`).join(' ')} }`;

const JSON_SCHEMA = `{"type": "object", "required": ["id", "customer", "items"], "properties": {
  "id": {"type": "integer"},
  "customer": {"type": "string"},
  "status": {"enum": ${JSON.stringify(STATUSES)}},
  "isGift": {"type": "boolean"},
  "note": {"type": ["null", "string"]},
  "items": {"type": "array", "items": {"type": "object", "additionalProperties": false, "properties": {
    "sku": {"type": "string", "pattern": "^sku-"},
    "quantity": {"type": "integer", "minimum": 1},
    "price": {"type": "number"}}}}}}`;

interface Format {
  /** As in `schema register --type`. */
  readonly type: string;
  readonly schema: string;
  readonly packageName: string;
  encode(json: string): Uint8Array;
  decode(payload: Buffer): string;
}

const avroOrder = avsc.Type.forSchema(JSON.parse(AVRO) as avsc.Schema);
const protobufOrder = protobuf.parse(PROTOBUF).root.lookupType('Order');
const isOrder = new Ajv().compile(JSON.parse(JSON_SCHEMA) as object);

const FORMATS: readonly Format[] = [
  {
    type: 'avro',
    schema: AVRO,
    packageName: 'avsc',
    encode: (json) => avroOrder.toBuffer(JSON.parse(json)),
    decode: (payload) => JSON.stringify(avroOrder.fromBuffer(payload)),
  },
  {
    type: 'protobuf',
    schema: PROTOBUF,
    packageName: 'protobufjs',
    // A zero names the first message of the file.
    encode: (json) =>
      protobufOrder
        .encode(
          protobufOrder.fromObject(JSON.parse(json) as object),
          protobuf.Writer.create().uint32(0),
        )
        .finish(),
    decode: (payload) => JSON.stringify(protobufOrder.decode(payload.subarray(1))),
  },
  {
    type: 'json',
    schema: JSON_SCHEMA,
    packageName: 'Ajv',
    encode(json) {
      if (!isOrder(JSON.parse(json))) throw new Error(`an order is invalid: ${json}`);
      return Buffer.from(json);
    },
    decode: (payload) => JSON.stringify(JSON.parse(payload.toString())),
  },
];

/** @returns the schema's id. Its subject is named after its type. */
async function register({ rig }: Fixture, { type, schema }: Format): Promise<number> {
  const output = await rig.cli(`schema register ${type} - --type ${type} --json`, schema);
  return (JSON.parse(output) as { id: number }).id;
}

function sendEncoded(
  { rig, records }: Fixture,
  topic: string,
  format: Format,
  id: number,
): Promise<void> {
  const encoded = records.map(({ key, value }) => ({
    key,
    value: withSchemaId(id, format.encode(value)),
  }));
  return send(rig, topic, encoded);
}

function featuresOf(format: Format): Feature[] {
  const library = `library, ${format.packageName}`;
  const sizes = { unit: 'record', count: 6000 };
  let id = 0;
  const encode: Feature = {
    name: `encode-${format.type}`,
    ...sizes,
    async setUp(fixture) {
      id ||= await register(fixture, format);
    },
    ways: {
      [library]: writing((run) => run.time(() => sendEncoded(run, run.name, format, id))),
      CLI: sendingFile('cli', `--key-separator \\t --encode --value-schema ${format.type}`),
    },
  };
  const decode: Feature = {
    name: `decode-${format.type}`,
    ...sizes,
    async setUp(fixture) {
      await encode.setUp?.(fixture);
      await createTopic(fixture.rig, fixture.topic);
      await sendEncoded(fixture, fixture.topic, format, id);
    },
    ways: {
      [library]: timed(async ({ rig, topic }) => {
        await using consumer = await rig.client.consumer({ topic, until: 'latest' });
        return await countItems(
          consumer,
          ({ value }) => value !== null && format.decode(value.subarray(PREFIX_BYTES)) !== '',
        );
      }),
      CLI: printing(({ rig, topic }) => rig.cli(`consume ${topic} --decode`)),
    },
  };
  return [encode, decode];
}

export const SCHEMA_FEATURES = FORMATS.flatMap(featuresOf);
