/** Dispatches one-way messages from peers to Raft, to replication and to the health checks. */
import { decodeReplication } from '../../protocol/peer/table.ts';
import type { NodeParts } from './nodeParts.ts';
import type { TransportPeerRpc } from '../peers/peerRpc.ts';
import { decodeRaftEnvelope } from '../peers/raftEnvelope.ts';

/** Routes the messages that are neither requests nor responses. */
export function routePeerMessages(
  rpc: TransportPeerRpc,
  { raft, host, segments, self, storage, health }: NodeParts,
): void {
  rpc.onOtherMessages({
    raft: (_from, bytes) => {
      const { from, toDiskId, message } = decodeRaftEnvelope(bytes);
      if (toDiskId === self.diskId) raft.receive(from, message);
    },
    probe: ({ nodeId }, bytes) => health.noteProbe(nodeId, bytes),
    replication: (from, bytes) => {
      // The leader sends it again. A disk that may still be refused acknowledges nothing.
      if (!storage.isRegistered) return;
      for (const message of decodeReplication(bytes)) {
        switch (message.type) {
          case 'Append':
            host.receiver.handleAppend(from.address, message);
            break;
          case 'CommitNotice':
            host.receiver.handleNotice(message);
            break;
          case 'Open':
            host.receiver.handleOpen(from.address, message);
            break;
          case 'AppendAck':
            segments.onAck(message);
            break;
        }
      }
    },
  });
}
