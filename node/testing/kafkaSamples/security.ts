/** A harmless sample of each Kafka request about authentication, ACLs and quotas. */
import { MECHANISM } from '../securedNode.ts';
import type { KafkaSamples } from './sample.ts';

const ACL = { principal: 'User:carl', host: '*', operation: 3, permissionType: 3 };

export const SECURITY_SAMPLES: KafkaSamples = {
  SaslHandshake: { request: { mechanism: MECHANISM }, needs: [] },
  SaslAuthenticate: { request: {}, needs: [] },
  DescribeAcls: {
    request: { resourceTypeFilter: 1, operation: 1, permissionType: 1 },
    needs: [{ operation: 'Describe', resource: 'cluster', name: '' }],
  },
  CreateAcls: {
    request: { creations: [{ resourceType: 2, resourceName: 'orders', ...ACL }] },
    needs: [{ operation: 'Alter', resource: 'cluster', name: '' }],
  },
  DeleteAcls: {
    request: { filters: [{ resourceTypeFilter: 5, operation: 1, permissionType: 1 }] },
    needs: [{ operation: 'Alter', resource: 'cluster', name: '' }],
  },
  DescribeClientQuotas: {
    request: {},
    needs: [{ operation: 'DescribeConfigs', resource: 'cluster', name: '' }],
  },
  AlterClientQuotas: {
    request: { entries: [{ entity: [{ entityType: 'user', entityName: 'carl' }] }] },
    needs: [{ operation: 'AlterConfigs', resource: 'cluster', name: '' }],
  },
  DescribeUserScramCredentials: {
    request: {},
    needs: [{ operation: 'Describe', resource: 'cluster', name: '' }],
  },
  AlterUserScramCredentials: {
    request: { deletions: [{ name: 'nobody', mechanism: 1 }] },
    needs: [{ operation: 'Alter', resource: 'cluster', name: '' }],
  },
};
