/** Requests fail in the middle of a dialog, and the user tries again. */
import { expect, test } from '@jest/globals';
import { Site } from './testing/site.ts';

const site = new Site();
const DOUBT = 'may or may not have happened';

/** Lets changes reach the node, and drops their responses. */
async function loseResponses(): Promise<void> {
  await site.page.route(/\/api\//, async (route) => {
    const isChange = route.request().method() !== 'GET';
    if (isChange) await route.fetch();
    await (isChange ? route.abort() : route.continue());
  });
}

test("a proxy's JSON error leaves the outcome open, and the page standing", async () => {
  await site.api('POST /topics', { name: 'jobs' });
  await site.open('/topics/jobs');
  await site.click('Produce record');
  await site.fill({ Value: 'typed' });
  // Without its schemas, the record would not be sent at all.
  await site.page.route(/\/api\/(?!.*\/schemas)/, (route) =>
    route.fulfill({ status: 504, json: { error: 'Gateway timeout' } }),
  );
  await site.click('Produce');
  await site.sees(DOUBT);
  await site.sees('does not respond');
  await site.page.unrouteAll();
  await site.click('Produce');
  await site.sees('typed', site.page.locator('table'));
});

test('a pause that is repeated after a lost response does not resume the queue', async () => {
  await site.api('POST /queues/packers/receive', { topic: 'jobs', waitMs: 0 });
  await site.open('/queues/packers');
  await site.click('Pause queue');
  await loseResponses();
  await site.click('Pause');
  await site.sees('This queue is paused');
  await site.page.unrouteAll();
  const dialog = site.page.locator('dialog');
  expect(await dialog.locator('h2, .primary').allInnerTexts()).toEqual(['Pause queue', 'Pause']);
  await site.click('Pause');
  await site.sees('Paused queue packers');
});

test('a lost response is announced if its dialog vanishes', async () => {
  await site.open('/topics/jobs');
  await site.click('Delete topic');
  await site.fill({ confirm: 'jobs' });
  await loseResponses();
  await site.click('Delete');
  await site.sees(new RegExp(`^Delete: .*${DOUBT}`), site.page.locator('.toast'));
});
