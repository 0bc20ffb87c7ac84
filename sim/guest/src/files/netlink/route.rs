//! `NETLINK_ROUTE`: a machine's network interfaces, with their addresses and routes.

use super::{Request, with_attributes};
use crate::abi::{OrErrno, Record, Result, fail, fail_if, field};
use libc::*;
use std::net::{IpAddr, Ipv4Addr};

pub(crate) struct Interface {
    pub(crate) index: u32,
    pub(crate) name: &'static str,
    pub(crate) address: Ipv4Addr,
    pub(crate) flags: i32,
    pub(crate) mtu: u32,
    pub(crate) hardware_type: u16,
    pub(crate) hardware_address: [u8; 6],
}

impl Interface {
    /// The length of both interfaces' network prefix.
    pub(crate) const PREFIX: u8 = 8;

    /// Those of the machine with this address.
    pub(crate) fn all(address: IpAddr) -> Vec<Interface> {
        let up = IFF_UP | IFF_RUNNING;
        let mut all = vec![Interface {
            index: 1,
            name: "lo",
            address: Ipv4Addr::LOCALHOST,
            flags: up | IFF_LOOPBACK,
            mtu: 65_536,
            hardware_type: ARPHRD_LOOPBACK,
            hardware_address: [0; 6],
        }];
        if let IpAddr::V4(address) = address {
            let [a, b, c, d] = address.octets();
            let (flags, hardware_address) = (up | IFF_BROADCAST | IFF_MULTICAST, [2, 0, a, b, c, d]);
            all.push(Interface {
                index: 2,
                name: "eth0",
                address,
                flags,
                mtu: 1500,
                hardware_type: ARPHRD_ETHER,
                hardware_address,
            });
        }
        all
    }

    fn zero_ended_name(&self) -> Vec<u8> {
        [self.name.as_bytes(), b"\0"].concat()
    }

    fn link(&self) -> Record {
        const IF_OPER_UP: u8 = 6;
        let state = if self.address.is_loopback() { 0 } else { IF_OPER_UP };
        let head =
            Record::of([0, self.hardware_type]).and([self.index, (self.flags | IFF_LOWER_UP) as u32, 0]);
        with_attributes(
            head,
            &[
                (IFLA_IFNAME, &self.zero_ended_name()),
                (IFLA_TXQLEN, &1000u32.to_ne_bytes()),
                (IFLA_OPERSTATE, &[state]),
                (IFLA_MTU, &self.mtu.to_ne_bytes()),
                (IFLA_ADDRESS, &self.hardware_address),
            ],
        )
    }

    fn address_row(&self) -> Record {
        let (name, address) = (self.zero_ended_name(), self.address.octets());
        let scope = if self.address.is_loopback() { RT_SCOPE_HOST } else { RT_SCOPE_UNIVERSE };
        let head = Record::of([AF_INET as u8, Self::PREFIX, IFA_F_PERMANENT as u8, scope]).and(self.index);
        with_attributes(head, &[(IFA_ADDRESS, &address), (IFA_LOCAL, &address), (IFA_LABEL, &name)])
    }

    /// The route over it to one address, or the default one.
    fn route(&self, to: Option<[u8; 4]>) -> Record {
        let (prefix, kind) = (
            if to.is_some() { 32 } else { 0 },
            if self.address.is_loopback() { RTN_LOCAL } else { RTN_UNICAST },
        );
        let head = Record::of([AF_INET as u8, prefix, 0, 0, RT_TABLE_MAIN, RTPROT_BOOT, RT_SCOPE_LINK, kind])
            .and(0u32);
        let row = with_attributes(
            head,
            &[(RTA_OIF, &self.index.to_ne_bytes()), (RTA_PREFSRC, &self.address.octets())],
        );
        to.iter().fold(row, |row, to| with_attributes(row, &[(RTA_DST, to)]))
    }
}

pub(super) fn rows(all: &[Interface], request: &Request<'_>) -> Result<Vec<Record>> {
    /// The sizes of `ifinfomsg` and `rtmsg`.
    const LINK_BYTES: usize = 16;
    const ROUTE_BYTES: usize = 12;
    // Each kind of object has four requests: new, delete, get and set.
    fail_if(request.kind % 4 != RTM_GETLINK % 4, EPERM)?;
    let is_ipv6 = field(request.body, 0) == Some(AF_INET6 as u8);
    let outward = || all.iter().filter(|interface| !interface.address.is_loopback());
    Ok(match (request.kind, request.is_dump) {
        (RTM_GETLINK, true) => all.iter().map(Interface::link).collect(),
        (RTM_GETADDR, true) if !is_ipv6 => all.iter().map(Interface::address_row).collect(),
        (RTM_GETROUTE, true) if !is_ipv6 => outward().map(|interface| interface.route(None)).collect(),
        (RTM_GETADDR | RTM_GETROUTE | RTM_GETNEIGH, true) => Vec::new(),
        (RTM_GETLINK, false) => {
            let index: u32 = field(request.body, 4).or_errno(EINVAL)?;
            let name =
                request.attribute(LINK_BYTES, IFLA_IFNAME).and_then(|it| it.split(|byte| *byte == 0).next());
            fail_if(index == 0 && name.is_none(), EINVAL)?;
            let is_meant =
                |it: &&Interface| it.index == index || index == 0 && name == Some(it.name.as_bytes());
            vec![all.iter().find(is_meant).or_errno(ENODEV)?.link()]
        }
        (RTM_GETROUTE, false) if !is_ipv6 => {
            let to = request
                .attribute(ROUTE_BYTES, RTA_DST)
                .and_then(|it| field::<[u8; 4]>(it, 0))
                .or_errno(EINVAL)?;
            let over = if Ipv4Addr::from(to).is_loopback() { all.first() } else { outward().next() };
            vec![over.or_errno(ENETUNREACH)?.route(Some(to))]
        }
        _ => return fail(EOPNOTSUPP),
    })
}
