/** Kafka's requests about authentication, ACLs and quotas. */
import { createAcls, deleteAcls, describeAcls } from '../acls.ts';
import { alterClientQuotas, describeClientQuotas } from '../clientQuotas.ts';
import { saslAuthenticate, saslHandshake } from '../sasl.ts';
import { alterUserScramCredentials, describeUserScramCredentials } from '../scramCredentials.ts';
import type { Handlers } from './types.ts';

export const SECURITY_HANDLERS: Handlers = {
  SaslHandshake: { versions: [0, 1], serve: saslHandshake },
  SaslAuthenticate: { versions: [0, 2], serve: saslAuthenticate },
  DescribeAcls: { versions: [1, 3], serve: describeAcls },
  CreateAcls: { versions: [1, 3], serve: createAcls },
  DeleteAcls: { versions: [1, 3], serve: deleteAcls },
  DescribeClientQuotas: { versions: [0, 1], serve: describeClientQuotas },
  AlterClientQuotas: { versions: [0, 1], serve: alterClientQuotas },
  DescribeUserScramCredentials: { versions: [0, 0], serve: describeUserScramCredentials },
  AlterUserScramCredentials: { versions: [0, 0], serve: alterUserScramCredentials },
};
