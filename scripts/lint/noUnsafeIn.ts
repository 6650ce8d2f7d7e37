/**
 * typescript-eslint's `no-unsafe-in`: no operand of `in` may have the type `any`. oxlint gives its
 * plugins no types, so this asks the compiler, and only about files that have the operator.
 */
import { SyntaxKind } from '@typescript/native/ast';
import type { Node } from '@typescript/native/ast';
import { isBinaryExpression, isPrivateIdentifier } from '@typescript/native/ast/is';
import { API, TypeFlags } from '@typescript/native/sync';
import type { Project } from '@typescript/native/sync';
import { assertDefined } from '../../base/assert.ts';
import type { Rule } from './rule.ts';

/** Opening a project takes seconds, so each is opened once. */
const projects: Project[] = [];

function projectOf(file: string): Project {
  const known = projects.find(({ program }) => program.getSourceFile(file) !== undefined);
  if (known !== undefined) return known;
  const snapshot = new API().createSnapshot({ openFiles: [file] });
  const opened = assertDefined(snapshot.getDefaultProjectForFile(file), `${file} has a project`);
  projects.push(opened);
  return opened;
}

function collectOperands(node: Node, operands: Node[]): void {
  if (isBinaryExpression(node) && node.operatorToken.kind === SyntaxKind.InKeyword)
    operands.push(...[node.left, node.right].filter((each) => !isPrivateIdentifier(each)));
  node.forEachChild((child) => collectOperands(child, operands));
}

function findUnsafeOperands(file: string): Node[] {
  const { program, checker } = projectOf(file);
  const operands: Node[] = [];
  collectOperands(assertDefined(program.getSourceFile(file), `${file} is compiled`), operands);
  return operands.filter((operand) => {
    const type = checker.getTypeAtLocation(operand);
    return ((checker.getBaseConstraintOfType(type) ?? type).flags & TypeFlags.Any) !== 0;
  });
}

export const NO_UNSAFE_IN: Rule = {
  create(context) {
    let hasOperator = false;
    return {
      BinaryExpression: ({ operator }) => void (hasOperator ||= operator === 'in'),
      'Program:exit'() {
        if (!hasOperator) return;
        for (const operand of findUnsafeOperands(context.filename)) {
          const range: [number, number] = [operand.getStart(), operand.end];
          context.report({ node: { range }, message: 'This operand of `in` has the type `any`.' });
        }
      },
    };
  },
};
