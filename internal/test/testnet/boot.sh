# Boots systemd on a copy of this system, prints its process id, and takes everything away when standard input ends:
# bash -c "$(cat boot.sh)" NAME FOLDER CGROUP. Changes to the copy stay in memory.
set -eu
export name=$0 dir=$1 cgroup=$2

boot() {
	read -r pid _ </proc/self/stat
	mount -t tmpfs tmpfs "$dir"
	mkdir "$dir"/{upper,work,root}
	mount -t overlay -o "lowerdir=/,upperdir=$dir/upper,workdir=$dir/work" overlay "$dir/root"
	cd "$dir/root"

	# None of this system's devices, services or settings for the kernel.
	for empty in dev run tmp root var/{lib,log} etc/systemd {etc,usr/lib}/{sysctl,sysusers}.d usr/lib/systemd/system{,-generators}; do
		mount -t tmpfs -o mode=755,X-mount.mkdir tmpfs $empty
	done
	rm -rf etc/{moqmesh,sysctl.conf,resolv.conf,machine-id,hostname}
	echo "$name" >etc/hostname
	: >etc/machine-id
	mkdir dev/{pts,shm} etc/systemd/system
	cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} dev/
	mount -t devpts -o newinstance devpts dev/pts
	ln -s pts/ptmx dev/ptmx
	cp /usr/lib/systemd/system/systemd-journald{.service,.socket,-dev-log.socket} usr/lib/systemd/system/
	for target in sysinit basic multi-user; do
		printf '[Unit]\nWants=systemd-journald.service\nAfter=systemd-journald.service\n' >usr/lib/systemd/system/$target.target
	done

	# The kernel is shared, so its settings are read-only. The sizes of buffers can be set, without effect.
	mount -t proc proc proc
	mount --bind proc/sys/net/ipv4{,} # these belong to the network namespace
	mount --rbind proc/sys proc/sys
	mount -o remount,bind,ro proc/sys
	mount -t tmpfs -o mode=755 tmpfs proc/sys/net/core
	echo 212992 | tee proc/sys/net/core/{r,w}mem_max >/dev/null
	mount -t sysfs -o ro sysfs sys
	mount --bind "$cgroup" sys/fs/cgroup

	pivot_root . mnt
	umount --lazy mnt
	mount --make-rshared /
	echo "$pid"
	exec setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read \
		env -i container=moqmesh-test /usr/lib/systemd/systemd --unit multi-user.target >&2
}
export -f boot

trap '' INT TERM # they end the test, and with it the input
(
	echo 0 >"$cgroup/cgroup.procs"
	exec unshare --mount --pid --uts --ipc --cgroup --fork --kill-child bash -euc boot
) &
exec >&-
read -r _ || true
kill -KILL $! || true
for _ in {1..300}; do # until its processes are gone
	find "$cgroup" -type d -delete 2>/dev/null && exit
	sleep 0.1
done
exit 1
