/** `walrus cluster claim-store` and `cluster adopt`. With `--json`, they print the decision. */
import { argumentOf, isGiven } from '../command.ts';
import type { CommandBody, CommandContext, FlagSpec } from '../command.ts';
import { UsageError } from '../parsing/usageError.ts';
import { HTTP_FLAG, askerOf } from './backupAdmin.ts';

const YES: FlagSpec = { kind: 'switch', description: 'Required: confirms the decision.' };

const CLAIM_EFFECT =
  'This cluster then backs up and deletes objects again. Any other cluster with its id stops writing to the store, and loses its evicted records and its backups as this one deletes them. Never run it on a copy whose original is still needed.';
const ADOPT_EFFECT =
  "This cluster then deletes the original's objects as their records expire, which damages the original and its backups. It waits while the original, or another cluster that was restored from it into this store, still takes backups.";

function checkConfirmed(context: CommandContext, effect: string): void {
  if (!isGiven(context, 'yes')) throw new UsageError(`Add --yes to confirm. ${effect}`);
}

export const clusterClaimStore: CommandBody = {
  args: [],
  flags: { yes: YES, http: HTTP_FLAG },
  notes: [`${CLAIM_EFFECT} See docs/backup.md.`],
  async run(context) {
    checkConfirmed(context, CLAIM_EFFECT);
    const ask = await askerOf(context);
    context.output.result(
      await ask('POST', '/backup/claim', {}),
      'this cluster owns the object store; `walrus verify --only store` checks its objects',
    );
    return undefined;
  },
};

export const clusterAdopt: CommandBody = {
  args: [
    { name: 'CLUSTER_ID', description: "the original's id, as `walrus cluster status` shows it" },
  ],
  flags: { yes: YES, http: HTTP_FLAG },
  notes: [`${ADOPT_EFFECT} Objects in another store are never deleted. See docs/backup.md.`],
  async run(context) {
    checkConfirmed(context, ADOPT_EFFECT);
    const ask = await askerOf(context);
    const clusterId = argumentOf(context, 0);
    context.output.result(
      await ask('POST', '/backup/adopt', { clusterId }),
      `adopted the objects of cluster ${clusterId}`,
    );
    return undefined;
  },
};
