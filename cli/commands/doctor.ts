/**
 * `walrus doctor`: says what is wrong in the cluster. With --json, the result is one object with
 * the findings and the facts that they come from.
 */
import { parseAddress } from '../../base/address.ts';
import type { CommandBody } from '../command.ts';
import { diagnose } from '../doctor/diagnose.ts';
import type { Facts } from '../doctor/facts.ts';
import type { Finding } from '../doctor/finding.ts';
import { gatherFacts } from '../doctor/gather.ts';
import { EXIT } from '../output/output.ts';
import { survivalText } from '../output/survival.ts';
import { UsageError } from '../parsing/usageError.ts';
import { counted } from '../parsing/values.ts';

export const doctor: CommandBody = {
  args: [],
  flags: {
    http: {
      kind: 'list',
      value: 'HOST:PORT[,HOST:PORT]',
      description: 'The http ports of some nodes.',
      default: 'those that the cluster names, or 100 above each client port',
    },
  },
  notes: [
    'Each finding has its cause and the next command to type. The most severe come first: `critical` means that clients cannot write or read, `warning` that something is broken, `notice` that the condition is temporary or may be intended.',
    'It needs only one node that answers, at its client port or its http port. Exits with 0 if there are at most notices, with 1 after a warning, and with 4 if something is critical.',
  ],
  async run(context) {
    const http = (context.flags.get('http') ?? []).map((address) => address.trim());
    const wrong = http.find((address) => parseAddress(address) === undefined);
    if (wrong !== undefined)
      throw new UsageError(`"${wrong}" is not an address: give HOST:PORT, the port is mostly 9191`);
    const facts = await gatherFacts({
      addresses: context.addresses,
      http,
      admin: async () => (await context.client()).admin,
    });
    const findings = diagnose(facts);
    const said = findings.length > 0 ? findings.map(describe) : ['Nothing is wrong.'];
    if (facts.leaderId !== null) said.push(survivalText(facts.failureDomains));
    context.output.result({ findings, facts }, [...said, lookedAt(facts)]);
    if (findings.some(({ severity }) => severity === 'critical')) return EXIT.unavailable;
    return findings.some(({ severity }) => severity === 'warning') ? EXIT.failure : EXIT.ok;
  },
};

function describe({ severity, what, why, command }: Finding): string {
  return `${severity}: ${what}.\n  Why: ${why}.\n  Next: ${command}\n`;
}

/** So that nobody takes what was not asked for sound. */
function lookedAt({ nodes, segments, groups, httpProblem, upgrade }: Facts): string {
  const { open = 0, recovering = 0, sealed = 0 } = segments ?? {};
  const parts = [
    [counted(nodes.length, 'node'), nodes.length > 0],
    ['their disks', httpProblem === null],
    [counted(open + recovering + sealed, 'segment'), segments !== null],
    [counted(new Set(groups?.map(({ group }) => group)).size, 'group'), groups !== null],
    ['their versions', upgrade !== null],
  ] as const;
  const known = parts.filter(([, isKnown]) => isKnown).map(([text]) => text);
  return known.length === 0 ? 'Looked at nothing.' : `Looked at ${known.join(', ')}.`;
}
