/** The names of subjects, and which of them belong to a topic. */

export const SUBJECT_LENGTH_MAX = 512;
/** No topic has this name. */
export const ANY_TOPIC = '*';

const TOPIC_SUBJECT = /^([A-Za-z0-9._-]+)-(?:key|value)$/;
/** What the two record-name strategies use: a record's full name, perhaps after its topic. */
const RECORD_SUBJECT = /^(?:([A-Za-z0-9._-]+)-)?[A-Za-z_][\w.]*$/;

/** The subjects that serializers use for a topic by default. */
export function topicSubjects(topic: string): readonly [key: string, value: string] {
  return [`${topic}-key`, `${topic}-value`];
}

/** Returns T for `T-key` and `T-value`, and null for any other subject. */
export function topicOfSubject(subject: string): string | null {
  return TOPIC_SUBJECT.exec(subject)?.[1] ?? null;
}

/**
 * Returns the topic whose records may use a subject: T for `T-key`, `T-value` and `T-shop.Order`,
 * ANY_TOPIC for `shop.Order`, and null for a name that no serializer's strategy gives.
 */
export function topicUsing(subject: string): string | null {
  const match = RECORD_SUBJECT.exec(subject);
  return match === null ? null : (match[1] ?? ANY_TOPIC);
}

/** @returns the end of a sentence, or null if the name is valid. */
export function subjectProblem(subject: string): string | null {
  if (subject === '') return 'it is empty';
  if (subject.length > SUBJECT_LENGTH_MAX)
    return `it is longer than ${SUBJECT_LENGTH_MAX} characters`;
  if (/[\p{Cc}\p{Cs}]/u.test(subject)) return 'it has a control character';
  if (subject.startsWith(':.')) return 'it names a context, and contexts are not supported';
  return null;
}
