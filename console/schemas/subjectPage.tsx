/** A version of a subject, or the difference between two. */
import type { ReactNode } from 'react';
import type { Subject, SubjectVersion } from '../../protocol/http/subjects.ts';
import { setQuery, usePlace } from '../lib/location.ts';
import { useResource } from '../lib/useResource.ts';
import type { Resource } from '../lib/useResource.ts';
import { indentJson } from '../records/views.ts';
import { Card, Header, Loaded, Stats } from '../ui/layout.tsx';
import { Table } from '../ui/table.tsx';
import { Difference } from './difference.tsx';
import { TYPE_NAMES, subjectLink } from './names.ts';

export function SubjectPage({ name }: { name: string }): ReactNode {
  return (
    <>
      <Header title={name} parent="Schemas" />
      <Loaded resource={useResource<Subject>(`/subjects/${encodeURIComponent(name)}`)}>
        {(subject) => <Version subject={subject} />}
      </Loaded>
    </>
  );
}

function useVersion({ name }: Subject, version: string): Resource<SubjectVersion> {
  const path = `/subjects/${encodeURIComponent(name)}/versions/${encodeURIComponent(version)}`;
  // A subject that is deleted permanently starts again at version 1.
  return useResource<SubjectVersion>(path);
}

function Version({ subject }: { subject: Subject }): ReactNode {
  const { versions, compatibility } = subject;
  const latest = versions.findLast(({ isDeleted }) => !isDeleted) ?? versions.at(-1);
  const { version = String(latest?.version), compare = '' } = usePlace().query;
  const resource = useVersion(subject, version);
  return (
    <>
      <div className="toolbar">
        <VersionChoice label="Version" name="version" value={version} subject={subject} />
        <VersionChoice label="Compare with" name="compare" value={compare} subject={subject} />
      </div>
      <Loaded resource={resource}>
        {(shown) => (
          <>
            <Stats
              values={{
                Id: String(shown.id),
                Type: TYPE_NAMES[shown.type],
                Compatibility: compatibility,
              }}
            />
            {compare === '' ? (
              <Card title={`Version ${shown.version}`}>
                <pre>{readableText(shown)}</pre>
              </Card>
            ) : (
              <Comparison subject={subject} shown={shown} other={compare} />
            )}
            {shown.references.length > 0 && <References references={shown.references} />}
          </>
        )}
      </Loaded>
    </>
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly name: 'version' | 'compare';
  readonly value: string;
  readonly subject: Subject;
}

function VersionChoice({ label, name, value, subject }: ChoiceProps): ReactNode {
  return (
    <select
      aria-label={label}
      value={value}
      onChange={({ target }) => setQuery({ [name]: target.value })}
    >
      {name === 'compare' && <option value="">{label}…</option>}
      {subject.versions.toReversed().map(({ version, isDeleted }) => (
        <option key={version} value={version}>
          {`${label} ${version}${isDeleted ? ' (deleted)' : ''}`}
        </option>
      ))}
    </select>
  );
}

interface ComparisonProps {
  readonly subject: Subject;
  readonly shown: SubjectVersion;
  readonly other: string;
}

function Comparison({ subject, shown, other }: ComparisonProps): ReactNode {
  return (
    <Loaded resource={useVersion(subject, other)}>
      {(found) => {
        const [older, newer] = found.version < shown.version ? [found, shown] : [shown, found];
        return (
          <Card title={`Changes from version ${older.version} to ${newer.version}`}>
            <Difference before={comparedText(older)} after={comparedText(newer)} />
          </Card>
        );
      }}
    </Loaded>
  );
}

function References({ references }: Pick<SubjectVersion, 'references'>): ReactNode {
  return (
    <Table
      rows={references}
      keyOf={({ name }) => name}
      columns={[
        { title: 'Reference', value: ({ name }) => name },
        {
          title: 'Subject',
          cell: ({ subject, version }) => <a href={subjectLink(subject, version)}>{subject}</a>,
        },
        { title: 'Version', number: ({ version }) => version },
      ]}
    />
  );
}

/** Serializers register JSON on one line. */
function readableText({ type, schema }: SubjectVersion): string {
  return (type === 'PROTOBUF' ? null : indentJson(schema)) ?? schema.trimEnd();
}

/** Two versions may differ only in their references. */
function comparedText(version: SubjectVersion): string {
  const references = version.references.map(
    (each) => `// references ${each.name}: version ${each.version} of ${each.subject}`,
  );
  return [...references, readableText(version)].join('\n');
}
