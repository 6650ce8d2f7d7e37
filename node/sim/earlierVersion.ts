/**
 * Nodes of release 0.1.0, as far as the others notice. They end at metadata commands and snapshots
 * that are newer, do not know newer requests between nodes, and never raise the feature level. The
 * rest is the present code, which uses nothing newer at level 1.
 */
import { ByteReader } from '../../base/binary/bytes.ts';
import { WalrusError } from '../../base/errors.ts';
import type { PeerTransport } from '../../base/system/network.ts';
import type { LogIndex } from '../../base/units.ts';
import { INTERNAL_API_KEY_MIN } from '../../protocol/client/apis.ts';
import { MESSAGE_KIND } from '../../protocol/peer/envelope.ts';
import { decodeRpcRequestHeader } from '../../protocol/peer/rpc.ts';
import type { Sliced } from '../../base/scheduling/sliced.ts';
import type { NodeParts } from '../start/nodeParts.ts';
import { COMMAND_NUMBERS } from '../state/codec/commandCodec.ts';
import { RELEASED_VERSION } from '../state/codec/snapshotVersions.ts';
import type { ApplyResult } from '../state/applyResult.ts';
import { MetadataStateMachine } from '../state/metadataStateMachine.ts';

/** The highest numbers that the release knows. */
const COMMAND_NUMBER_MAX = COMMAND_NUMBERS.RegisterNode;
const API_KEY_MAX = INTERNAL_API_KEY_MIN + 19;
/** Where a command has its number, a snapshot its version, and a request its key. */
const COMMAND_NUMBER_AT = 1;
const SNAPSHOT_VERSION_AT = 4;
const API_KEY_AT = 5;

class EarlierStateMachine extends MetadataStateMachine {
  override apply(index: LogIndex, bytes: Uint8Array): ApplyResult {
    const number = bytes[COMMAND_NUMBER_AT] ?? 0;
    if (number > COMMAND_NUMBER_MAX) throw unknown(`command of type ${number} at index ${index}`);
    return super.apply(index, bytes);
  }

  override load(index: LogIndex, snapshot: Uint8Array): Sliced<() => void> {
    const version = new ByteReader(snapshot.subarray(SNAPSHOT_VERSION_AT), 'snapshot').u16();
    if (version > RELEASED_VERSION) throw unknown(`snapshot of version ${version}`);
    return super.load(index, snapshot);
  }
}

function unknown(what: string): WalrusError {
  return new WalrusError('UNSUPPORTED_VERSION', `Release 0.1.0 does not know a metadata ${what}`);
}

/** The state machine of a node. */
export function stateMachineOf(isEarlier: boolean): MetadataStateMachine {
  return isEarlier ? new EarlierStateMachine() : new MetadataStateMachine();
}

/** Newer requests arrive with a key that no version knows, so that they get the same answer. */
export function withoutNewRequests(transport: PeerTransport): PeerTransport {
  return {
    ...transport,
    onMessage: (receiver) => {
      transport.onMessage((from, message) => {
        const isRequest = message[0] === MESSAGE_KIND.RPC_REQUEST;
        if (isRequest && decodeRpcRequestHeader(message).apiKey > API_KEY_MAX) {
          message.fill(0xff, API_KEY_AT, API_KEY_AT + 2);
        }
        receiver(from, message);
      });
    },
  };
}

/** As the metadata leader, such a node knows of no levels. */
export function neverRaise({ controller }: NodeParts): void {
  controller.levels.next = () => null;
}
