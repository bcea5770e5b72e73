# The life of a package on a copy of this system, which is gone at the end: lifecycle.sh FOLDER deb|rpm PACKAGE.
# Runs in namespaces of its own, as root.
exec {BASH_XTRACEFD}>&2 # not into what commands print
set -euxo pipefail
dir=$1 kind=$2 package=$3

ip link set lo up
mount -t tmpfs tmpfs "$dir"
mkdir "$dir"/{upper,work,root}
mount -t overlay -o "lowerdir=/,upperdir=$dir/upper,workdir=$dir/work" overlay "$dir/root"
cp "$package" "$dir/root/package"
mount --rbind /dev "$dir/root/dev"
mount -t proc proc "$dir/root/proc"
mount -t tmpfs tmpfs "$dir/root/run"
cd "$dir/root"
on() { chroot "$dir/root" "$@"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

# As if systemd ran here; what it is told is noted.
mkdir -p run/systemd/system
printf '#!/bin/sh\necho "$@" >>/told\n' >usr/bin/systemctl.new
chmod +x usr/bin/systemctl.new && mv usr/bin/systemctl.new usr/bin/systemctl

case $kind in
deb) install() { on dpkg -i /package; }; upgrade() { install; }; remove() { on dpkg -r moqmesh; } ;;
rpm) install() { on rpm -i --nodeps /package; }; upgrade() { on rpm -U --force --nodeps /package; }; remove() { on rpm -e moqmesh; } ;;
esac

# A clean system: everything is in place, and nothing is enabled or started.
install
[ "$(stat -c '%A %U %G' etc/moqmesh etc/moqmesh/secrets etc/moqmesh/secrets/admin.key)" = 'drwxr-xr-x root root
drwx------ root root
-rw------- root root' ] || fail folders
[ "$(on stat -c '%A %U %G' /etc/moqmesh/tls)" = 'drwxr-s--- root moqmesh' ] || fail tls
grep -Eqx '[0-9a-f]{64}' etc/moqmesh/secrets/admin.key
[ -z "$(find etc/moqmesh -name '*.toml')" ] || fail 'the package configures something'
if grep -E '^(start|restart|enable)' told; then fail 'a service was started'; fi
on systemd-analyze verify /usr/lib/systemd/system/moqmesh-{relay,meter,control,ingest,archive,hls,transcode,meter@hls}.service >verified 2>&1 || cat verified
if grep moqmesh verified; then fail units; fi
for file in man/man1/moqmesh-relay.1.gz bash-completion/completions/moqmesh fish/vendor_completions.d/moqmesh.fish \
	doc/moqmesh/copyright moqmesh/examples/fleet/relay.toml; do
	[ -s "usr/share/$file" ] || fail "no $file"
done

# The programs do their work, as the user that the package made.
as() { chroot --userspec=moqmesh:moqmesh "$dir/root" "$@"; }
chroot --userspec=moqmesh:moqmesh "$dir/root" moqmesh-relay /usr/share/moqmesh/examples/dev.toml &
relay=$!
printf 'one\ntwo\n' | as moqmesh publish http://localhost:4443/ --name words --on-demand &
[ "$(as moqmesh subscribe http://localhost:4443/ --name words)" = $'one\ntwo' ] || fail 'nothing came through the relay'
await() { for _ in {1..600}; do "$@" && return; sleep 0.1; done; fail "$*"; }
serve() { chroot --userspec=moqmesh:moqmesh "$dir/root" "$@" & services+=($!); }
services=($relay)

serve moqmesh-ingest --connect http://localhost:4443/ --rtmp 127.0.0.1:1935
listening() { ss -Hltn "sport = $1" | grep -q .; }
await listening 1935
ffmpeg -v quiet -re -f lavfi -i testsrc2=size=64x64 -t 60 -c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 10 -f flv rtmp://127.0.0.1/live/cam.hang &
encoder=$!
as moqmesh subscribe http://localhost:4443/ --name cam.hang --media --count 10 --timeout 60s >recorded.mp4
grep -q mdat recorded.mp4 || fail 'nothing came through the ingest'
kill $encoder

on install -d -o moqmesh /run/api
as sh -c 'cd /run/api; moqmesh-control operator-key >operator.key; openssl rand -hex 32 >meter.key; openssl rand -hex 32 >admin.key'
serve moqmesh-control --relays https://localhost:4443/ --store /run/api/db --operator-key-file /run/api/operator.key --meter-key-file /run/api/meter.key
await listening 8080
as moqmesh account create Example --key-file /run/api/operator.key >account
serve moqmesh-meter --node relay --api http://localhost:8080/ --key-file /run/api/meter.key --scope-file /run/api/scope.json \
	--admin-url http://127.0.0.1:4481 --admin-key-file /run/api/admin.key
await grep -qs "$(grep -o 'tn_[a-z0-9]*' account)" run/api/scope.json
kill "${services[@]}"
for service in "${services[@]}"; do wait "$service"; done

# An upgrade restarts what runs. It leaves an operator's files alone, and tells of units that hide the new ones.
echo mine | tee etc/moqmesh/relay.toml etc/moqmesh/secrets/admin.key etc/systemd/system/moqmesh-relay.service
mkdir -p var/lib/moqmesh && echo mine >var/lib/moqmesh/control.db
>told
upgrade >said 2>&1 # no pipe: triggers may leave something running that holds it open
cat said
grep -q '/etc/systemd/system/moqmesh-relay.service hides' said
grep -q '^try-restart moqmesh-relay' told
if grep '^stop' told; then fail 'an upgrade stopped services'; fi
kept() { for file; do [ "$(cat "$file")" = mine ] || fail "$file was changed"; done; }
kept etc/moqmesh/relay.toml etc/moqmesh/secrets/admin.key var/lib/moqmesh/control.db

# The data and the operator's configuration outlast a removal, and a purge, which says where the data is.
remove
grep '^stop .*moqmesh-relay' told
[ ! -e usr/bin/moqmesh-relay ] || fail 'programs are left'
kept etc/moqmesh/relay.toml var/lib/moqmesh/control.db
if [ "$kind" = deb ]; then
	on dpkg -P moqmesh >said
	kept etc/moqmesh/relay.toml var/lib/moqmesh/control.db
	grep '/var/lib/moqmesh is kept' said
fi
echo "PASSED: $kind"
