/**
 * typescript-eslint's `no-unused-destructure-type-properties`: a pattern must use every member of
 * its inline type. This needs no types, because here a computed key does not count as a use.
 */
import type { Rule, Syntax } from './rule.ts';

type Type = Syntax<'TSTupleType'>['elementTypes'][number];
type ObjectPattern = Extract<Syntax<'VariableDeclarator'>['id'], { type: 'ObjectPattern' }>;
type Property = Exclude<ObjectPattern['properties'][number], { type: 'RestElement' }>;
type Pattern = Property['value'] | Syntax<'RestElement'>;

interface Member {
  readonly node: { readonly range: [number, number] };
  /** null for an index signature, which stands for all other names. */
  readonly name: string | null;
  readonly type: Type | undefined;
}

const TYPED_PATTERN = ':matches(ArrayPattern, ObjectPattern)[typeAnnotation]';
const OWNERS = 'ArrowFunctionExpression, FunctionDeclaration, FunctionExpression';

function nameOf({ key, computed }: Pick<Property, 'key' | 'computed'>): string {
  if (key.type === 'Literal') return String(key.value);
  if (key.type !== 'Identifier') return `[${key.start}]`;
  return computed ? `[${key.name}]` : key.name;
}

function membersOfRecord({ typeName, typeArguments }: Syntax<'TSTypeReference'>): Member[] {
  const [keys, type] = typeArguments?.params ?? [];
  if (typeName.type !== 'Identifier' || typeName.name !== 'Record' || !keys) return [];
  return (keys.type === 'TSUnionType' ? keys.types : [keys]).flatMap((node) =>
    node.type === 'TSLiteralType' && node.literal.type === 'Literal'
      ? { node, name: String(node.literal.value), type }
      : [],
  );
}

function membersOf(type: Type): Member[] {
  if (type.type === 'TSTypeReference') return membersOfRecord(type);
  if (type.type !== 'TSTypeLiteral') return [];
  return type.members.flatMap((node): Member | [] => {
    if (node.type === 'TSMethodSignature') return { node, name: nameOf(node), type: undefined };
    if (node.type !== 'TSPropertySignature' && node.type !== 'TSIndexSignature') return [];
    const name = node.type === 'TSIndexSignature' ? null : nameOf(node);
    return { node, name, type: node.typeAnnotation?.typeAnnotation };
  });
}

function unusedInObject({ properties }: ObjectPattern, type: Type): Member[] {
  const keyed = properties.filter((each) => each.type === 'Property');
  // A rest element reads every member.
  if (keyed.length < properties.length) return [];
  const members = membersOf(type);
  const names = new Set(members.map(({ name }) => name));
  const uses = Map.groupBy(keyed, (each) => (names.has(nameOf(each)) ? nameOf(each) : null));
  return members.flatMap((member) => {
    const [first, second] = uses.get(member.name) ?? [];
    if (first === undefined) return [member];
    // Of two patterns for one member, either may read what the other leaves out.
    return second === undefined ? findUnused(first.value, member.type) : [];
  });
}

function findUnused(pattern: Pattern | null | undefined, type: Type | undefined): Member[] {
  if (!pattern || !type) return [];
  if (pattern.type === 'AssignmentPattern') return findUnused(pattern.left, type);
  if (type.type === 'TSNamedTupleMember') return findUnused(pattern, type.elementType);
  if (type.type === 'TSOptionalType' || type.type === 'TSTypeOperator')
    return findUnused(pattern, type.typeAnnotation);
  if (type.type === 'TSTupleType')
    return type.elementTypes.flatMap((each, at) => findUnused(elementAt(pattern, at), each));
  return pattern.type === 'ObjectPattern' ? unusedInObject(pattern, type) : [];
}

function elementAt(pattern: Pattern, index: number): Pattern | null | undefined {
  if (pattern.type === 'ArrayPattern') return pattern.elements[index];
  if (pattern.type !== 'ObjectPattern') return undefined;
  const keyed = pattern.properties.filter((each) => each.type === 'Property');
  return keyed.find((each) => nameOf(each) === String(index))?.value;
}

export const NO_UNUSED_DESTRUCTURED: Rule = {
  create(context) {
    const check = (syntax: unknown): void => {
      const pattern = syntax as Pattern & { typeAnnotation: Syntax<'TSTypeAnnotation'> };
      for (const { node } of findUnused(pattern, pattern.typeAnnotation.typeAnnotation))
        context.report({ node, message: 'The pattern does not use this member of its type.' });
    };
    return {
      [`:matches(${OWNERS}, VariableDeclarator, AssignmentPattern) > ${TYPED_PATTERN}`]: check,
    };
  },
};
