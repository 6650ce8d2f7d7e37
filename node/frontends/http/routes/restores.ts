/** Bringing topics back from the cluster's backups. */
import { OFFSET_GAP_HELP } from '../../../../base/cluster/offsetGap.ts';
import { RESTORES, STARTED_RESTORE } from '../../../../protocol/http/restores.ts';
import { boolean, count, object, optional, string } from '../../../../protocol/http/schema.ts';
import { TOPIC_NAME } from '../names.ts';
import { route } from '../route.ts';

export const RESTORE_ROUTES = {
  listRestores: route({
    method: 'GET',
    path: '/topic-restores',
    summary: 'Lists the deleted topics that can be restored, and the progress of restores.',
    response: RESTORES,
    handle: ({ services, principal }) => services.backups.list(principal),
  }),
  restoreTopic: route({
    method: 'POST',
    path: '/topic-restores',
    summary: 'Begins to restore a topic from a backup.',
    body: object({
      topic: TOPIC_NAME,
      as: optional(TOPIC_NAME, 'The name of the new topic, if it differs.'),
      timeMs: optional(count, 'Default: just before its last deletion.'),
      backup: optional(string, 'The name of a backup, instead of a time.'),
      withGroups: optional(
        boolean,
        'Also restores committed offsets and queues. Default: true, unless the name differs.',
      ),
      holdsRetention: optional(boolean, 'Suspends its retention.'),
      offsetGap: optional(count, `Only where the end is unknown. ${OFFSET_GAP_HELP}`),
      allowsPartial: optional(
        boolean,
        'Leaves out the records of damaged objects, instead of failing.',
      ),
    }),
    response: STARTED_RESTORE,
    handle: ({ services, principal }, _, request) =>
      services.backups.restoreTopic(principal, request),
  }),
};
