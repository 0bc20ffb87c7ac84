//! The CPU quota of this process, from cgroups v1 or v2.
//!
//! `std::thread::available_parallelism` folds the quota into a whole number of processors, which hides whether the
//! process is throttled at all.

use std::path::{Path, PathBuf};

/// How much processor time the process may use.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Quota {
    Unlimited,
    /// 1.0 is all the time of one processor.
    Cpus(f64),
}

/// The tightest quota of the process's group and its visible ancestors; `None` if the group cannot be found.
/// `read` returns the contents of a file.
pub(super) fn quota(read: impl Fn(&Path) -> Option<String>) -> Option<Quota> {
    let groups = read(Path::new("/proc/self/cgroup"))?;
    let mounts = read(Path::new("/proc/self/mountinfo"))?;
    // Where both versions are mounted, a controller that v1 has is absent from v2.
    let (is_v1, group) = match group(&groups, has_cpu) {
        Some(group) => (true, group),
        None => (false, group(&groups, str::is_empty)?),
    };
    let (top, below) = mounts.lines().find_map(|line| locate(line, is_v1, group))?;
    let quotas = below.ancestors().filter_map(|level| {
        let file = |name: &str| read(&top.join(level).join(name));
        let text = match is_v1 {
            true => format!("{} {}", file("cpu.cfs_quota_us")?, file("cpu.cfs_period_us")?),
            false => file("cpu.max")?,
        };
        // No limit is written as -1 in v1 and as `max` in v2.
        let mut numbers = text.split_whitespace().map(|word| word.parse::<u64>().ok());
        Some(numbers.next()?? as f64 / numbers.next()?? as f64)
    });
    Some(quotas.reduce(f64::min).map_or(Quota::Unlimited, Quota::Cpus))
}

fn has_cpu(controllers: &str) -> bool {
    controllers.split(',').any(|name| name == "cpu")
}

/// The path in the line `ID:CONTROLLERS:PATH` whose controllers are the wanted ones.
fn group(groups: &str, is_wanted: fn(&str) -> bool) -> Option<&Path> {
    let lines = groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':'));
    lines.filter(|(controllers, _)| is_wanted(controllers)).map(|(_, path)| Path::new(path)).next()
}

/// If this line of `mountinfo` makes the group visible: the mount point, and the group's path below it.
fn locate<'a>(line: &str, is_v1: bool, group: &'a Path) -> Option<(PathBuf, &'a Path)> {
    let (mount, file_system) = line.split_once(" - ")?;
    let mut file_system = file_system.split(' ');
    let (kind, options) = (file_system.next()?, file_system.nth(1)?);
    let is_wanted = if is_v1 { kind == "cgroup" && has_cpu(options) } else { kind == "cgroup2" };
    let mut paths = mount.split(' ').skip(3).map(|path| path.replace(r"\040", " ").replace(r"\134", r"\"));
    // A container often has only its own group mounted.
    let (root, mount_point) = (paths.next()?, paths.next()?);
    // A group outside the process's cgroup namespace is shown as `/../name`.
    let below = group.strip_prefix(root).ok().filter(|below| is_wanted && !below.starts_with(".."))?;
    Some((mount_point.into(), below))
}

#[cfg(test)]
mod tests {
    use super::*;

    const V2: &str = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n\
                      35 24 0:30 / /cg rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n";

    fn quota_of(groups: &str, mounts: &str, files: &[(&str, &str)]) -> Option<Quota> {
        let proc = [("/proc/self/cgroup", groups), ("/proc/self/mountinfo", mounts)];
        let all = || proc.iter().chain(files);
        quota(|path| all().find(|(name, _)| Path::new(name) == path).map(|(_, text)| (*text).to_owned()))
    }

    #[test]
    fn the_tightest_quota_of_all_ancestors_counts() {
        let files = [
            ("/cg/a/b/c/cpu.max", "max 100000\n"),
            ("/cg/a/b/cpu.max", "400000 100000\n"),
            ("/cg/a/cpu.max", "75000 50000\n"),
            ("/cg/other/cpu.max", "1000 100000\n"),
        ];
        assert_eq!(quota_of("0::/a/b/c\n", V2, &files), Some(Quota::Cpus(1.5)));
        assert_eq!(quota_of("0::/a/b/c\n", V2, &files[..1]), Some(Quota::Unlimited));
    }

    #[test]
    fn a_container_has_its_quota_at_the_mount_point() {
        assert_eq!(quota_of("0::/\n", V2, &[("/cg/cpu.max", "50000 100000\n")]), Some(Quota::Cpus(0.5)));
    }

    #[test]
    fn version_one_is_read_where_it_has_the_controller() {
        let groups = "3:cpuset:/\n2:cpu,cpuacct:/docker/a\\x2db\n0::/\n";
        let mounts = format!(
            "{V2}39 36 0:35 / /set rw - cgroup cgroup rw,cpuset\n\
             37 36 0:33 /docker/a\\134x2db /cpu rw - cgroup cgroup rw,cpu,cpuacct\n"
        );
        let with = |quota| {
            quota_of(
                groups,
                &mounts,
                &[("/cpu/cpu.cfs_quota_us", quota), ("/cpu/cpu.cfs_period_us", "100000\n")],
            )
        };
        assert_eq!(with("250000\n"), Some(Quota::Cpus(2.5)));
        assert_eq!(with("-1\n"), Some(Quota::Unlimited));
    }

    #[test]
    fn a_group_that_cannot_be_seen_is_not_called_unlimited() {
        assert_eq!(quota(|_| None), None);
        assert_eq!(quota_of("0::/\n", "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n", &[]), None);
        assert_eq!(quota_of("0::/../other\n", V2, &[]), None);
        assert_eq!(quota_of("1:cpu:/\n0::/\n", V2, &[]), None);
    }
}
