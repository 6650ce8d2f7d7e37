/** Planted bugs that act without an administrator's consent. See bugs.ts. */
export const CONSENT_BUGS = [
  {
    name: 'GrantsAnyTopicName',
    scenario: 'teamOverreaches',
    what: "a team creates a topic with another team's prefix",
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/plan/grants/teamTopics.ts',
        find: 'if (!covers(grant, name)) return outside',
        replace: 'if (false) return outside',
      },
    ],
  },
  {
    name: 'AdoptsWithoutConsent',
    scenario: 'teamOverreaches',
    what: "a team adopts and deletes an administrator's topic",
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/plan/grants/teamTopics.ts',
        find: '!grant.adoptExisting',
        replace: 'false',
      },
    ],
  },
  {
    name: 'SharedTopicIsWritable',
    scenario: 'teamOverreaches',
    what: 'a team writes to one of its readTopics',
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/plan/grants/grants.ts',
        find: 'READING.includes(operation)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'GrantsForeignServiceAccount',
    scenario: 'teamOverreaches',
    what: "a team manages another namespace's ServiceAccount",
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/plan/grants/teamUsers.ts',
        find: 'return namespace === grant.namespace',
        replace: 'return true',
      },
    ],
  },
  {
    name: 'WithdrawalKeepsUsers',
    scenario: 'teamOverreaches',
    what: 'users outlive their grant',
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/controller/userRemoval.ts',
        find: 'of admission.revoked',
        replace: 'of []',
      },
    ],
  },
  {
    name: 'DeletesWithoutGrant',
    scenario: 'teamOverreaches',
    what: 'a team deletes a topic after its grant was withdrawn',
    foundBy: ['StaysWithinGrant'],
    changes: [
      {
        file: 'operator/controller/topicReconciler.ts',
        find: 'mayDelete(facts, topic)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'GivesUpDoubtfulVolume',
    scenario: 'doubtfulVolumeVanishes',
    what: "a volume is given up unasked by any driver's label",
    foundBy: ['WaitsForConsent'],
    changes: [
      {
        file: 'operator/observe/locality.ts',
        find: 'CERTAIN_LABELS.includes(label)',
        replace: 'true',
      },
    ],
  },
] as const;
