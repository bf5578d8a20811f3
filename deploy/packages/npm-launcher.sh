#!/bin/sh
# The command `turnstile` of an npm project. The packages of all systems contain this file, and any
# of them may supply the command. So it looks for the package of the system on which it runs.
#
# It is no JavaScript program, because the program must replace it to get its id and its signals.

if program=$(node -e '
    const name = `@turnstile/${process.platform}-${process.arch}`;
    try {
      const paths = [require("node:fs").realpathSync(process.argv[1])];
      console.log(require.resolve(`${name}/bin/turnstile`, { paths }));
    } catch {
      console.log(name);
      process.exitCode = 1;
    }' "$0"); then
    exec "$program" "$@"
fi

# Under `npm run`, this command hides a program that cargo has installed.
set -f
IFS=:
for folder in $PATH; do
    case $folder in */node_modules/.bin | node_modules/.bin) continue ;; esac
    if [ -x "$folder/turnstile" ] && ! [ "$folder/turnstile" -ef "$0" ]; then
        exec "$folder/turnstile" "$@"
    fi
done
echo "turnstile: ${program:-Node.js} is not installed, and the PATH has no other turnstile." \
    "To get the program for this system, run" \
    "\`cargo install --git GIT_URL turnstile --locked --features cli,kubernetes,standalone\`," \
    "where GIT_URL is the address of Turnstile's repository." >&2
exit 127
