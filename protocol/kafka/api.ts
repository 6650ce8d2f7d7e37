/** One request of Kafka's protocol and its response, in all versions. */
import { struct } from './fields.ts';
import type { Field, ReadOf, WriteOf } from './fields.ts';

export interface KafkaApi<RequestField, ResponseField> {
  readonly key: number;
  /** The versions that the definition covers, both included. */
  readonly versions: readonly [number, number];
  /** The first flexible version (wire.ts). */
  readonly flexibleFrom: number;
  readonly request: RequestField;
  readonly response: ResponseField;
}

// oxlint-disable-next-line typescript/no-explicit-any -- messages differ, and both directions use them
type AnyField = Field<any, any>;
export type AnyKafkaApi = KafkaApi<AnyField, AnyField>;

/** What a node reads of a request. */
export type RequestOf<Api extends AnyKafkaApi> = ReturnType<Api['request']['read']>;
/** What a node answers. What it leaves out has its default. */
export type ResponseOf<Api extends AnyKafkaApi> = Parameters<Api['response']['write']>[1];

type Members = Parameters<typeof struct>[0];
type Struct<M extends Members> = Field<ReadOf<M>, WriteOf<M>>;

export function kafkaApi<const Request extends Members, const Response extends Members>(declared: {
  readonly key: number;
  readonly versions: readonly [number, number];
  readonly flexibleFrom: number;
  readonly request: Request;
  readonly response: Response;
}): KafkaApi<Struct<Request>, Struct<Response>> {
  const { request, response, ...rest } = declared;
  return { ...rest, request: struct(request), response: struct(response) };
}
