/** Keeps the metadata up to date with this node's forms of names (state/nameForms.ts). */
import { keepDeclared } from '../metadata/declaration.ts';
import type { ServerContext } from '../server/serverContext.ts';
import { NAME_FORMS, bitsOfForms, declaredForms } from '../state/nameForms.ts';
import type { NameForm } from '../state/nameForms.ts';

export function keepFormsDeclared(
  { self, metadata, clock }: ServerContext<'metadata' | 'self'>,
  forms: readonly NameForm[],
): void {
  const { nodeId } = self;
  const value = bitsOfForms(forms);
  keepDeclared(metadata, clock, {
    nodeId,
    name: NAME_FORMS,
    value,
    isDue: (state) => declaredForms(state, nodeId) !== value,
  });
}
