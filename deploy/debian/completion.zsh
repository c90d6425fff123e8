#compdef souk
# At the first use, the bash script replaces this function and registers itself.
autoload -U +X bashcompinit && bashcompinit
source /usr/share/bash-completion/completions/souk
_bash_complete -o filenames -F _souk
