/** This project's own rules for oxlint (oxlint.config.ts). */
import { NO_UNSAFE_IN } from './noUnsafeIn.ts';
import { NO_UNUSED_DESTRUCTURED } from './noUnusedDestructured.ts';
import type { Rule } from './rule.ts';

interface Node {
  readonly range: [number, number];
}

const LITERAL = ':matches(ArrayExpression, ObjectExpression)';
const DESTRUCTURING = "VariableDeclarator[id.type='ArrayPattern']";
const TUPLE = 'ArrayExpression:not(:has(SpreadElement))';

/** @param messages What to report, by the selector of the syntax. */
function forbid(messages: Readonly<Record<string, string>>): Rule {
  return {
    create: (context) =>
      Object.fromEntries(
        Object.entries(messages).map(([selector, message]) => [
          selector,
          (node: Node) => context.report({ node, message }),
        ]),
      ),
  };
}

export default {
  meta: { name: 'walrus' },
  rules: {
    'no-compressed-syntax': forbid({
      [`SpreadElement > ${LITERAL}, SpreadElement > TSAsExpression > ${LITERAL}`]:
        'List the items directly. To keep flags beside their values, use rows and .flat().',
      [`${DESTRUCTURING} > ${TUPLE}, ${DESTRUCTURING} > TSAsExpression > ${TUPLE}`]:
        'Declare each variable separately.',
    }),
    'no-current-date': forbid({
      "NewExpression[callee.name='Date'][arguments.length=0]": 'Inject a Clock.',
    }),
    'no-unsafe-in': NO_UNSAFE_IN,
    'no-unused-destructured': NO_UNUSED_DESTRUCTURED,
  },
};
