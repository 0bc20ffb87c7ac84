//! Ethernet frames with IPv4 packets, as far as the detour and the listener have to understand them. Pure.

use super::netlink::Mac;
use std::net::{Ipv4Addr, SocketAddrV4};

pub(super) const DETOUR: Mac = mac_of(Ipv4Addr::BROADCAST);

const ETHERNET_BYTES: usize = 14;
const IPV4: [u8; 2] = [8, 0];
const TCP: u8 = 6;
const UDP: u8 = 17;

/// A hardware address holds that of its host.
pub(super) const fn mac_of(address: Ipv4Addr) -> Mac {
    let [a, b, c, d] = address.octets();
    [2, 0, a, b, c, d]
}

/// Sender and receiver, if it is a packet that was sent to the detour.
pub(super) fn ends(frame: &[u8]) -> Option<(Ipv4Addr, Ipv4Addr)> {
    let address = |at: usize| frame.get(at..)?.first_chunk::<4>().map(|bytes| Ipv4Addr::from(*bytes));
    let is_ours = frame.starts_with(&DETOUR) && frame.get(12..ETHERNET_BYTES)? == IPV4;
    address(8).zip(address(ETHERNET_BYTES + 16)).filter(|_| is_ours)
}

/// A segment of TCP. It has no `Debug`: it may hold secrets.
#[derive(Clone, Copy)]
pub(super) struct Segment<'a> {
    pub(super) from: SocketAddrV4,
    pub(super) to: SocketAddrV4,
    pub(super) sequence: u32,
    pub(super) acknowledged: u32,
    /// It is a client's first.
    pub(super) opens: bool,
    /// It ends its connection, in order or not.
    pub(super) closes: bool,
    pub(super) payload: &'a [u8],
}

impl<'a> Segment<'a> {
    pub(super) fn of(frame: &'a [u8]) -> Option<Self> {
        let [fin, syn, reset, ack] = [1, 2, 4, 16];
        let packet = frame
            .get(ETHERNET_BYTES..)
            .filter(|it| frame[12..ETHERNET_BYTES] == IPV4 && it.get(9) == Some(&TCP))?;
        let tcp = packet.get(usize::from(packet[0] & 0xf) * 4..)?;
        let word = |bytes: &[u8], at: usize| bytes.get(at..)?.first_chunk().copied().map(u32::from_be_bytes);
        let (ports, flags) = (word(tcp, 0)?, *tcp.get(13)?);
        Some(Segment {
            from: SocketAddrV4::new(word(packet, 12)?.into(), (ports >> 16) as u16),
            to: SocketAddrV4::new(word(packet, 16)?.into(), ports as u16),
            sequence: word(tcp, 4)?,
            acknowledged: word(tcp, 8)?,
            opens: flags & (syn | ack) == syn,
            closes: flags & (fin | reset) != 0,
            payload: tcp.get(usize::from(tcp[12] >> 4) * 4..)?,
        })
    }
}

/// Addresses a frame for which [`ends`] gave `to`, so that it can be sent on.
pub(super) fn forward(frame: &mut [u8], to: Ipv4Addr) {
    // With its true sender, the bridge would learn that this host has moved to the detour's port.
    frame[..12].copy_from_slice(&[mac_of(to), DETOUR].concat());
    complete_checksum(&mut frame[ETHERNET_BYTES..]);
}

/// A sender leaves the checksum to its device. A virtual one skips it, and says so in a note that does not come along.
fn complete_checksum(packet: &mut [u8]) -> Option<()> {
    let (header, segment) = packet.split_at_mut_checked(usize::from(packet[0] & 0xf) * 4)?;
    let is_fragment = u16::from_be_bytes(*header.get(6..)?.first_chunk()?) & 0x3fff != 0;
    let (protocol, at) = match *header.get(9)? {
        TCP if !is_fragment => (TCP, 16),
        UDP if !is_fragment => (UDP, 6),
        _ => return None,
    };
    segment.get_mut(at..at + 2)?.fill(0);
    let word = |pair: &[u8]| u64::from(pair[0]) << 8 | u64::from(pair.get(1).copied().unwrap_or(0));
    let words = header.get(12..20)?.chunks(2).chain(segment.chunks(2));
    let sum = words.map(word).sum::<u64>() + u64::from(protocol) + segment.len() as u64;
    // Ones' complement addition is addition modulo 0xffff. This never gives 0, which UDP takes for no checksum.
    let checksum = (0xffff - sum % 0xffff) as u16;
    segment[at..at + 2].copy_from_slice(&checksum.to_be_bytes());
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_datagram_gets_its_receiver_and_its_checksum() {
        let (from, to) = (Ipv4Addr::new(10, 0, 0, 1), Ipv4Addr::new(10, 0, 0, 2));
        let header = [0x45, 0, 0, 31, 0, 0, 0x40, 0, 64, UDP, 0, 0, 10, 0, 0, 1, 10, 0, 0, 2];
        let datagram = [0, 1, 0, 2, 0, 11, 9, 9, b'a', b'b', b'c'];
        let mut frame = [&DETOUR[..], &mac_of(from), &IPV4, &header, &datagram].concat();
        assert_eq!(ends(&frame), Some((from, to)));
        forward(&mut frame, to);
        assert_eq!((&frame[..6], &frame[40..42]), (&mac_of(to)[..], &[0x27, 0x70][..]));
        assert_eq!(ends(&frame), None);
    }

    proptest! {
        #[test]
        fn no_frame_is_a_panic(rest in prop::collection::vec(prop_oneof![Just(0), Just(TCP), any::<u8>()], 0..80)) {
            let mut frame = [&DETOUR[..], &[0; 6], &IPV4, &rest].concat();
            prop_assert!(Segment::of(&frame).is_none_or(|it| it.payload.len() < frame.len()));
            if let Some((_, to)) = ends(&frame) {
                forward(&mut frame, to);
            }
        }
    }
}
