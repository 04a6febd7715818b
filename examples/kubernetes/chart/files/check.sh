# Fails if a rollout of the StatefulSet $NAME with $MEMBERS pods could cost the cluster its majority.
set -euo pipefail

refuse() {
  echo "$1 To skip this check, pass --no-hooks to helm, or set the value skipCheck."
  exit 1
}

# The hook also runs before the members exist: under Argo CD, and when an installed chart gains this dependency. DNS
# remembers a missing name for a while, so look for the headless Service, and not for a name that clients will need.
[[ $IS_INSTALLED == true ]] || getent hosts "$NAME" >/dev/null || exit 0

if ! status=$(sinkron cluster status); then
  refuse "The cluster does not answer, so its members are unknown. See 'Change a cluster that is down' in the manual."
fi
echo "$status"

while read -r id _ live _; do
  [[ $id =~ ^$NAME-([0-9]+)$ ]] || continue
  number=${BASH_REMATCH[1]}
  if ((number >= MEMBERS)); then
    refuse "members is $MEMBERS, but $id is still a member. Run 'sinkron cluster remove $id' first."
  fi
  # The last pod may be down, as after a failed upgrade, because a rollout begins with it and waits until it is ready.
  if [[ $live == no ]] && ((number < MEMBERS - 1)); then
    refuse "$id is down, and a rollout would stop a second member. Repair $id first."
  fi
done <<<"$status"
