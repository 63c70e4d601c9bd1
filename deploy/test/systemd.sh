# Installs the systemd unit with the commands of docs/deploy.md ($COMMANDS) and its configuration
# ($CONFIGURATION), and runs the service's commands ($EXEC_START, $EXEC_RELOAD) as its user.
. "$HARNESS"

if [ -z "${IS_ON_COPY-}" ]; then
  export IS_ON_COPY=1 SYSTEMD_OFFLINE=1
  on_a_copy_of_this_machine sh -eu "/opt/commitlog/deploy/test/systemd.sh"
  exit
fi

cd "$(mktemp -d)"
# The contexts of the user who runs this test would name other servers.
export XDG_CONFIG_HOME="$PWD/config"
ln -s /opt/commitlog/deploy deploy
{
  commitlog cert ca
  commitlog cert node n1
  commitlog cert client root
  commitlog acl init policy.csv
  commitlog keyring generate gossip.keyring
  commitlog keyring generate next.keyring
} >&2
printf '%s' "$CONFIGURATION" >n1.yaml

sudo() {
  case "$*" in
    'systemctl start commitlog') ;; # below, because systemd is not running
    *) "$@" ;;
  esac
}
eval "$COMMANDS" >&2

# systemd gives a service its credentials in this way: the key belongs to root, and only an access
# control list lets the service read it.
chown root:root /etc/commitlog/n1.key
chmod 400 /etc/commitlog/n1.key
setfacl -m u:commitlog:r /etc/commitlog/n1.key

test -L /etc/systemd/system/multi-user.target.wants/commitlog.service
systemd-analyze verify commitlog.service
systemd-analyze security --offline=true --threshold=30 /etc/systemd/system/commitlog.service >security
tail -n 1 security

touch node.log
setpriv --reuid=commitlog --regid=commitlog --init-groups --no-new-privs env --chdir=/ $EXEC_START 2>node.log &
export MAINPID=$!
# No reload may end a node that is starting.
until grep -q '"serving"' node.log; do
  eval "$EXEC_RELOAD"
  kill -0 "$MAINPID" || { cat node.log; exit 1; }
done
wait_for http://127.0.0.1:7655/readyz "$MAINPID"
export COMMITLOG_TLS_CA=ca/ca.crt COMMITLOG_TLS_CERT=root.crt COMMITLOG_TLS_KEY=root.key
echo hello | commitlog produce >&2
commitlog keyring install next.keyring >&2
reloads() { grep -c 'keyring again' node.log || :; }
before=$(reloads)
eval "$EXEC_RELOAD"
for _ in $(seq 600); do [ "$(reloads)" -gt "$before" ] || sleep 0.1; done
test "$(reloads)" -gt "$before"
commitlog consume | grep -qx hello
kill "$MAINPID"
wait "$MAINPID"
