/**
 * Requests of the admin API (protocol/admin/types.ts) to the metadata leader, from the node that
 * got the HTTP request. The answers are JSON, in the form for the client. So a node can pass on the
 * answer of a later version without knowing it.
 */
import { bool, field, optional, struct, u64 } from '../../base/binary/fields.ts';
import type { Field, ValueOf } from '../../base/binary/fields.ts';
import type { ClusterStatus, NodeStatus, UpgradeStatus, Verdict } from '../admin/types.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { NODE_ID, NOTHING, apiOf } from '../client/codec.ts';

/** The answer of another node, of this version or a later one. */
export function json<T>(): Field<T> {
  return field<T>(
    'text json',
    (writer, value) => void writer.text(JSON.stringify(value)),
    (reader) => {
      const text = reader.text();
      try {
        return JSON.parse(text) as T;
      } catch {
        return reader.fail('a response is not JSON');
      }
    },
  );
}

/** ClusterStatus: the cluster as seen by a leader that a majority has just confirmed. */
export const CLUSTER_STATUS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 15,
  name: 'ClusterStatus',
  request: NOTHING,
  response: json<ClusterStatus>(),
});

/** NodeStatus, from release 0.9.0: what any node answers to `GET /node`. */
export const NODE_STATUS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 240,
  name: 'NodeStatus',
  request: NOTHING,
  response: json<NodeStatus>(),
});

/** CanRestart: whether a node may be restarted now. */
export const CAN_RESTART = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 16,
  name: 'CanRestart',
  request: struct({ nodeId: NODE_ID }),
  response: json<Verdict>(),
});

const MOVE_LEADERSHIP_REQUEST = struct({
  /** undefined: the best voter. */
  to: optional(NODE_ID),
  epoch: u64,
});
export type MoveLeadershipRequest = ValueOf<typeof MOVE_LEADERSHIP_REQUEST>;

/**
 * MoveLeadership: makes another voter the metadata leader, if the metadata still has the epoch that
 * the decision was based on.
 */
export const MOVE_LEADERSHIP = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 17,
  name: 'MoveLeadership',
  request: MOVE_LEADERSHIP_REQUEST,
  response: struct({ nodeId: NODE_ID }),
});

/**
 * SetVoters: sets the number of metadata voters, if the metadata still has the epoch that the
 * decision was based on.
 */
export const SET_VOTERS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 19,
  name: 'SetVoters',
  request: struct({ metadataVoters: u64, epoch: u64 }),
  response: struct({ metadataVoters: u64, voters: u64 }),
});

/** Upgrade: how far a rolling upgrade is. `finish` makes it final if every node is ready. */
export const UPGRADE = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 26,
  name: 'Upgrade',
  request: struct({ finish: bool }),
  response: json<UpgradeStatus>(),
});
