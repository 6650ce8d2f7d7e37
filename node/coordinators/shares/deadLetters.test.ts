/** Dead letters under access control. */
import { expect, test } from '@jest/globals';
import { headersOf } from '../../../client/consumer/consumedBatch.ts';
import { DEAD_LETTER_HEADER } from '../../../protocol/deadLetter.ts';
import { SecuredNode } from '../../testing/securedNode.ts';
import { onGroup, onTopic } from '../../security/guard.ts';

test('dead letters show only what the user who set them up may read', async () => {
  const node = await new SecuredNode('on').start();
  const setUp = async (user: string, deadLetterTopic = 'dead') => {
    await node.wait(node.library({ tls: true }, user).admin.alterQueue('g', { deadLetterTopic }));
  };
  const root = () => node.library({ tls: true }, 'root');
  const fail = async () => {
    const client = root();
    await (await client.producer({ topic: 'orders' })).deliver({ value: 'secret' });
    const queue = await client.queue({ topic: 'orders', group: 'g' });
    await queue.run((job) => {
      job.reject('Bad secret.');
      void queue.close();
    });
  };
  const lastLetter = async () => {
    let text = '';
    for await (const letter of await root().consumer({ topic: 'dead', until: 'latest' }))
      text = `${String(letter.value)}: ${String(headersOf(letter)[DEAD_LETTER_HEADER.message])}`;
    return text;
  };
  const nextLetter = async () => {
    await node.wait(fail());
    await node.run(200);
    return await node.wait(lastLetter());
  };
  for (const name of ['dead', 'other']) await node.wait(root().admin.createTopic({ name }));
  const needs = [onGroup('AlterConfigs', 'g'), onTopic('Write', 'dead'), onTopic('Write', 'other')];
  node.allow('ann', needs);
  await setUp('ann'); // the group has no topic yet
  expect(await nextLetter()).toMatch(/^null: [^.]+. The record is withheld: ann, [^.]+.$/);
  await expect(setUp('ann', 'other')).rejects.toThrow('Read on topic orders');
  node.allow('ann', [...needs, onTopic('Read', 'orders')]);
  expect(await nextLetter()).toMatch(/^secret: .*Bad secret/);
  node.allow('ann', needs);
  await setUp('root');
  await setUp('ann'); // changes nothing
  expect(await nextLetter()).toMatch(/^secret/);
  await node.wait(root().admin.deleteQueue('g'));
  expect(node.metadata.groupConfigs.size).toBe(0);
});
