/** A map of segments over nodes: a row for each node, a column for each segment. */
import type { ReactNode } from 'react';
import type { Segments, Topic } from '../../protocol/http/topics.ts';
import { topicPath } from '../lib/api.ts';
import { compact, plural, size, time, whole } from '../lib/format.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import { Badge, Card, Loaded } from '../ui/layout.tsx';
import { Pager } from '../ui/table.tsx';

const PARTITIONS_SHOWN = 4;
const SEGMENTS_SHOWN = 20;
/** With their signs, so that color is not the only cue. */
const ROLES = { leader: 'L', replica: '', healing: '+', damaged: '!', offline: '×' };

type Segment = Segments['segments'][number];

/** Shows a few partitions at a time. */
export function SegmentsTab({ name, partitions }: Topic): ReactNode {
  const skip = Number(usePlace().query['skip']) || 0;
  return (
    <>
      <div className="toolbar">
        <span className="grow muted">
          Each column is a segment, with its first offset. Every segment gets its own leader.
        </span>
        {Object.entries(ROLES).map(([role, sign]) => (
          <span key={role} className="key">
            <span className={`cell ${role}`}>{sign}</span>
            {role}
          </span>
        ))}
      </div>
      {partitions.slice(skip, skip + PARTITIONS_SHOWN).map(({ partition }) => (
        <PartitionMap key={partition} topic={name} partition={partition} />
      ))}
      <Pager
        skip={skip}
        step={PARTITIONS_SHOWN}
        total={partitions.length}
        onChange={(next) => setQuery({ skip: next })}
      />
    </>
  );
}

function PartitionMap({ topic, partition }: { topic: string; partition: number }): ReactNode {
  const resource = useResource<Segments>(
    `${topicPath(topic)}/partitions/${partition}/segments?limit=${SEGMENTS_SHOWN}`,
  );
  return (
    <Card title={`Partition ${partition}`} aside={resource.data && <Summary {...resource.data} />}>
      <Loaded resource={resource}>
        {({ nodes, segments }) => (
          <div className="map">
            <table>
              <tbody>
                {nodes
                  .toSorted((a, b) => a.nodeId - b.nodeId)
                  .map((node) => (
                    <tr key={node.nodeId}>
                      <th scope="row">
                        Node {node.nodeId} <small>{node.zone}</small>
                      </th>
                      {segments.map((segment) => (
                        <Cell
                          key={segment.segmentId}
                          segment={segment}
                          role={roleOf(segment, node)}
                        />
                      ))}
                    </tr>
                  ))}
              </tbody>
              <tfoot>
                <tr>
                  <td />
                  {segments.map(({ segmentId, baseOffset, state }) => (
                    <td key={segmentId}>
                      <a href={`#${topicPath(topic)}?partition=${partition}&from=${baseOffset}`}>
                        {state === 'SEALED' ? compact(baseOffset) : state.toLowerCase()}
                      </a>
                    </td>
                  ))}
                </tr>
              </tfoot>
            </table>
          </div>
        )}
      </Loaded>
    </Card>
  );
}

function Summary({ segments, nodes, total }: Segments): ReactNode {
  const { length } = segments.filter(
    (segment) =>
      segment.isUnderReplicated ||
      nodes.some((node) => ![null, 'leader', 'replica'].includes(roleOf(segment, node))),
  );
  return (
    <>
      {length > 0 && <Badge tone="warning">{length} under-replicated</Badge>}
      <small>
        {total > segments.length && `The newest ${segments.length} of `}
        {plural(total, 'segment')}
      </small>
    </>
  );
}

function roleOf(
  segment: Segment,
  { nodeId, isAlive }: Segments['nodes'][number],
): keyof typeof ROLES | null {
  const isIncomplete = segment.incomplete.includes(nodeId);
  if (!isIncomplete && !segment.replicas.includes(nodeId)) return null;
  if (!isAlive) return 'offline';
  if (segment.damaged.includes(nodeId)) return 'damaged';
  if (isIncomplete) return 'healing';
  return segment.leader === nodeId ? 'leader' : 'replica';
}

function Cell({ segment, role }: { segment: Segment; role: keyof typeof ROLES | null }): ReactNode {
  const { segmentId, baseOffset, endOffset, sizeBytes, openedAtMs } = segment;
  if (role === null) return <td className="cell" />;
  const extent =
    endOffset === null ? '' : `, ${plural(endOffset - baseOffset, 'record')}, ${size(sizeBytes)}`;
  return (
    <td
      className={`cell ${role}`}
      title={`Segment ${segmentId}: ${role}\nFrom offset ${whole(baseOffset)}${extent}\nOpened ${time(openedAtMs)}`}
    >
      {ROLES[role]}
    </td>
  );
}
