/** Lets the user choose a position in a topic. */
import { useState } from 'react';
import type { ReactNode } from 'react';
import { time } from '../lib/format.ts';
import { Field } from './form.tsx';
import type { Values } from './form.tsx';

const HOUR_MS = 3_600_000;
/** The API takes 15 digits. */
const OFFSET_MAX = 10 ** 15 - 1;

/** @param named - The positions that are offered besides an offset and a time. */
export function PositionField({
  label,
  initial,
  named,
}: {
  label: string;
  initial: string;
  named: readonly (readonly [string, string])[];
}): ReactNode {
  const initialMs = initial.includes('T') ? Date.parse(initial) : NaN;
  const isOffset = /^-?\d+$/.test(initial);
  const [kind, setKind] = useState(isOffset ? 'offset' : initialMs >= 0 ? 'time' : initial);
  const localTime = time(initialMs >= 0 ? initialMs : Date.now() - HOUR_MS)
    .slice(0, 19)
    .replace(' ', 'T');
  return (
    <>
      <Field
        label={label}
        name="position"
        value={kind}
        onChange={({ target }) => setKind(target.value)}
        options={[...named, ['offset', 'An offset'], ['time', 'A time']]}
      />
      {kind === 'offset' && (
        <Field
          label="Offset"
          name="offset"
          type="number"
          min={-OFFSET_MAX}
          max={OFFSET_MAX}
          required
          defaultValue={isOffset ? initial : 0}
        />
      )}
      {kind === 'time' && (
        <Field
          label="Local time"
          name="time"
          type="datetime-local"
          step={1}
          required
          defaultValue={localTime}
        />
      )}
    </>
  );
}

/** The chosen position, as the API writes it. */
export function positionIn(values: Values): string {
  const kind = values('position');
  if (kind === 'time') return new Date(values('time')).toISOString();
  // A number field also accepts 1e3 and 7.0, but the API takes only digits.
  return kind === 'offset' ? String(Number(values('offset'))) : kind;
}
