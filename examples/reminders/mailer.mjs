// Usage: node mailer.mjs ADDRESS[,ADDRESS...]
// Prints each reminder when it is due. Run as many instances as you like.
import { promisify } from 'node:util';
import { connect } from 'walrus-client';
import { openQueue } from './reminders.mjs';

// A job is done when its handler returns, so the handler waits for its output.
const print = promisify(process.stdout.write.bind(process.stdout));

await using client = await connect({ addresses: process.argv[2].split(',') });
const queue = await openQueue(client);
process.once('SIGTERM', () => queue.close());
await queue.run(({ key, value }) => print(`${JSON.stringify({ appointment: key, ...value })}\n`));
