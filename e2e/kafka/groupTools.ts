/**
 * Kafka's tools for share groups and KIP-848 groups, as cases of stockTools.ts. Topic t has 500
 * records.
 */

const SERVER = '--bootstrap-server ADDRESS';
const SHARE_GROUPS = `consumer.group.ShareGroupCommand ${SERVER} --group workers`;
const CONSUMER_GROUPS = `consumer.group.ConsumerGroupCommand ${SERVER} --group readers`;
const WORKER = `consumer.ConsoleShareConsumer ${SERVER} --group workers --topic t`;
const CONFIGS = `ConfigCommand ${SERVER} --group workers`;
const LETTERS = 'errors.deadletterqueue.topic.name=dlq.t';

export const GROUP_TOOL_CASES: readonly (readonly [string, RegExp])[] = [
  [`TopicCommand ${SERVER} --create --topic dlq.t`, /Created topic/],
  [
    `${CONFIGS} --alter --add-config share.auto.offset.reset=earliest,${LETTERS}`,
    /Completed updating/,
  ],
  [`${CONFIGS} --describe`, /share.auto.offset.reset=earliest/],
  [`${WORKER} --max-messages 300`, /total of 300 messages/],
  [`${SHARE_GROUPS} --describe`, /workers +t +0 +300 +200/],
  [`${SHARE_GROUPS} --reset-offsets --topic t --to-earliest --execute`, /workers +t +0 +0/],
  [`${WORKER} --max-messages 2 --reject`, /total of 2 messages/],
  [
    `consumer.ConsoleConsumer ${SERVER} --group readers --topic dlq.t --from-beginning --max-messages 2 ` +
      '--command-property group.protocol=consumer --formatter-property print.headers=true',
    /__dlq.errors.offset:1,.*rejected by client/,
  ],
  [`${CONSUMER_GROUPS} --describe`, /readers +dlq.t +0 +2 +2 +0/],
  [`GroupsCommand ${SERVER} --list`, /^(?=[^]*readers +Consumer)[^]*workers +Share/],
  [`${SHARE_GROUPS} --delete`, /was successful/],
];
