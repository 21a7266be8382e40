/** `quorate completion`. The scripts ask the program for candidates, so they never become outdated. */
import { Argument, type Command } from 'commander';

/**
 * Each script passes the words before the cursor and the current word. Without candidates, it completes file names,
 * unless the exit code says that no path belongs there.
 */
const scripts = {
  bash: `_quorate() {
  local output
  output=$("\${COMP_WORDS[0]}" __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null) || compopt +o default 2>/dev/null
  mapfile -t COMPREPLY < <(printf %s "$output" | cut -f1)
}
complete -o default -F _quorate quorate
`,
  zsh: `#compdef quorate
_quorate() {
  local output accepts_path=1
  output=$(\${~words[1]} __complete "\${(@)words[2,CURRENT]}" 2>/dev/null) || accepts_path=0
  local -a candidates=(\${(f)output})
  candidates=("\${(@)candidates/$'\\t'/:}")
  if (( $#candidates )); then _describe quorate candidates; elif (( accepts_path )); then _files; fi
}
if [[ $funcstack[1] == _quorate ]]; then _quorate "$@"; return; fi
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i; }
compdef _quorate quorate
`,
  fish: `function __quorate_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  $words[1] __complete $words[2..] "$current" 2>/dev/null | string match '*'
  test "$pipestatus" = '0 1'; and __fish_complete_path "$current"
end
complete -c quorate -f -a '(__quorate_complete)'
`,
};

export function define(command: Command): void {
  command
    .addArgument(new Argument('<SHELL>').choices(Object.keys(scripts)))
    .addHelpText(
      'after',
      `
Examples:
  source <(quorate completion bash)    in ~/.bashrc
  source <(quorate completion zsh)     in ~/.zshrc, after any compinit
  quorate completion fish | source     in ~/.config/fish/config.fish`,
    )
    .action((shell: keyof typeof scripts) => void process.stdout.write(scripts[shell]));
}
