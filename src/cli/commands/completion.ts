/**
 * `kvctl completion SHELL`: prints a completion script. The scripts run `kvctl __complete` at every Tab, so that they always offer the
 * commands, options and nodes of the installed version.
 */
import { Argument, type Command } from 'commander';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';

type Shell = 'bash' | 'zsh' | 'fish';

export function describe(command: Command): void {
  command.addArgument(new Argument('<shell>', 'the shell').choices(['bash', 'zsh', 'fish'])).addHelpText(
    'after',
    `${examples(
      'eval "$(kvctl completion bash)"',
      'source <(kvctl completion zsh)',
      'kvctl completion fish > ~/.config/fish/completions/kvctl.fish',
    )}\n\nAdd the first or second command to ~/.bashrc or ~/.zshrc to keep it. \
Completion works for \`kvctl\`, not for \`npx kvctl\`.`,
  );
}

export async function run(context: Context, _options: object, shell: Shell): Promise<void> {
  context.out.result({ table: () => SCRIPTS[shell], json: { shell, script: SCRIPTS[shell] }, content: 'value' });
}

/** bash splits words at `=`, which completion.ts takes into account. `:files` asks the shell to complete file names. bash 3.2 of macOS has no `compopt`. */
const BASH = `\
# kvctl completion for bash
_kvctl() {
  local line
  COMPREPLY=()
  while IFS=$'\\t' read -r line _; do
    if [[ $line == :files ]]; then
      if type compopt &>/dev/null; then compopt -o default; return; fi
      while IFS= read -r line; do COMPREPLY+=("$line"); done < <(compgen -f -- "\${COMP_WORDS[COMP_CWORD]}")
      return
    fi
    COMPREPLY+=("$line")
  done < <("\${COMP_WORDS[0]}" __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  if [[ \${#COMPREPLY[@]} -eq 1 && \${COMPREPLY[0]} == *[,=] ]] && type compopt &>/dev/null; then compopt -o nospace; fi
}
complete -F _kvctl kvctl
`;

const ZSH = `\
#compdef kvctl
# kvctl completion for zsh
_kvctl() {
  local text description
  local -a found
  while IFS=$'\\t' read -r text description; do
    if [[ $text == :files ]]; then _files; return; fi
    found+=("\${text//:/\\\\:}:$description")
  done < <("\${words[1]}" __complete "\${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe kvctl found
}
if [[ $funcstack[1] == _kvctl ]]; then _kvctl "$@"; else compdef _kvctl kvctl; fi
`;

const FISH = `\
# kvctl completion for fish
function __kvctl_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l found (command $words[1] __complete $words[2..-1] "$current" 2>/dev/null)
  if string match -q ':files*' -- $found[1]
    __fish_complete_path "$current"
  else
    printf '%s\\n' $found
  end
end
complete -c kvctl -f -a '(__kvctl_complete)'
`;

const SCRIPTS: Readonly<Record<Shell, string>> = { bash: BASH, zsh: ZSH, fish: FISH };
