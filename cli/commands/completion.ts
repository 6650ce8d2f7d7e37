/** `walrus completion`: what a shell needs to complete command lines. */
import type { CommandBody } from '../command.ts';
import { textOf } from '../command.ts';
import { completeWord, wordsOf } from '../parsing/completion.ts';
import { completionSource } from '../parsing/completionSource.ts';
import { UsageError } from '../parsing/usageError.ts';

/**
 * The scripts ask `walrus` itself, so they know everything that the installed version knows. If it
 * returns nothing, file names are completed.
 */
const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_walrus() {
  local IFS=' '
  local line="\${COMP_WORDS[*]:1:COMP_CWORD}"
  IFS=$'\\n'
  if [[ $COMP_WORDBREAKS != *=* ]]; then
    COMPREPLY=($("$1" completion --line "$line" 2>/dev/null))
  else # bash has cut --flag=value in three, and replaces the value only
    line="\${line// = /=}"
    COMPREPLY=($("$1" completion --line "\${line/% =/=}" 2>/dev/null))
    COMPREPLY=("\${COMPREPLY[@]#--*=}")
  fi
}
complete -o default -F _walrus walrus`,
  zsh: `#compdef walrus
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
_walrus() {
  local -a found
  found=("\${(@f)$("$words[1]" completion --line "\${(j: :)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found" ]]; then compadd -- $found; else _files; fi
}
compdef _walrus walrus`,
  fish: `function __walrus_words
  set -l line (string join ' ' -- (commandline -opc)[2..] (commandline -ct))
  set -l found (walrus completion --line "$line" 2>/dev/null)
  if set -q found[1]
    string join \\n -- $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c walrus -f -a '(__walrus_words)'`,
};

export const completion: CommandBody = {
  args: [
    {
      name: 'SHELL',
      description: Object.keys(SCRIPTS).join(', '),
      choices: Object.keys(SCRIPTS),
      isOptional: true,
    },
  ],
  flags: {
    line: {
      kind: 'text',
      value: 'TEXT',
      description: 'Prints the completions for this command line. Used by the scripts.',
    },
  },
  notes: [
    "Add one line to your shell's startup file. bash, `~/.bashrc`: `source <(walrus completion bash)`. zsh, `~/.zshrc`: `source <(walrus completion zsh)`. fish, `~/.config/fish/config.fish`: `walrus completion fish | source`.",
    'Topics and groups are completed too, if a node responds within a second.',
  ],
  async run(context) {
    const line = textOf(context, 'line');
    if (line !== undefined) {
      const found = await completeWord(wordsOf(line), completionSource(context));
      context.output.result(found, found);
      return undefined;
    }
    const [shell] = context.args;
    if (shell === undefined) throw new UsageError('completion needs SHELL: bash, zsh or fish');
    const script = SCRIPTS[shell] ?? '';
    context.output.result({ shell, script }, script);
    return undefined;
  },
};
