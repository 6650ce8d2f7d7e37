/** Dead letters under access control. */
import { describe, expect, test } from '@jest/globals';
import type { Client } from '../../../client/client.ts';
import { headersOf } from '../../../client/consumer/consumedBatch.ts';
import { APIS } from '../../../protocol/client/apis.ts';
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

describe('once the user who set up dead letters', () => {
  const NEEDS = [onGroup('AlterConfigs', 'g'), onTopic('Read', 'orders'), onTopic('Write', 'dead')];

  async function open() {
    const node = await new SecuredNode('on').start();
    const root = () => node.library({ tls: true }, 'root');
    await node.wait(root().admin.createTopic({ name: 'dead' }));
    node.allow('ann', NEEDS);
    const setUp = (client: Client) =>
      node.wait(client.admin.alterQueue('g', { deadLetterTopic: 'dead' }));
    await setUp(node.library({ user: 'ann', password: 'right' }));
    const rejectJob = async () => {
      const queue = await root().queue({ topic: 'orders', group: 'g' });
      await queue.run((job) => {
        job.reject('Bad job.');
        void queue.close();
      });
    };
    const produce = async () =>
      (await root().producer({ topic: 'orders' })).deliver({ value: 'x' });
    /** Fails the next job. @returns how many letters there are, and the reasons of listed jobs. */
    const fail = async () => {
      await node.wait(rejectJob());
      await node.run(200);
      const letterCount = await node.wait(root().admin.offsetAt('dead', 0, 'latest'));
      const request = { group: 'g', skip: 0 };
      const { records } = await node.wait(node.binary('root').call(APIS.ListFailed, request));
      return { letterCount, listed: records.map(({ reason }) => reason) };
    };
    await node.wait(produce());
    return { node, root, setUp, fail };
  }

  test('loses Write, jobs stay listed as failed, until it returns and they are redriven', async () => {
    const { node, root, fail } = await open();
    node.allow('ann', NEEDS.slice(0, -1));
    expect(await fail()).toEqual({ letterCount: 0, listed: ['Bad job.'] });
    node.allow('ann', NEEDS);
    await node.wait(root().redrive('g'));
    expect(await fail()).toEqual({ letterCount: 1, listed: [] });
  });

  test('is deleted, its ACLs no longer count, until another user takes over', async () => {
    const { node, root, setUp, fail } = await open();
    await node.deleteUser('ann');
    expect(await fail()).toEqual({ letterCount: 0, listed: ['Bad job.'] });
    await setUp(root());
    await node.wait(root().redrive('g'));
    expect(await fail()).toEqual({ letterCount: 1, listed: [] });
  });
});
