/**
 * DeleteAcls. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const deleteAcls = kafkaApi({
  key: 31,
  versions: [1, 3],
  flexibleFrom: 2,
  request: {
    filters: list(
      struct({
        resourceTypeFilter: int8,
        resourceNameFilter: nullable(0, text),
        patternTypeFilter: or(3, int8),
        principalFilter: nullable(0, text),
        hostFilter: nullable(0, text),
        operation: int8,
        permissionType: int8,
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    filterResults: list(
      struct({
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        matchingAcls: list(
          struct({
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
            resourceType: int8,
            resourceName: text,
            patternType: or(3, int8),
            principal: text,
            host: text,
            operation: int8,
            permissionType: int8,
          }),
        ),
      }),
    ),
  },
});
