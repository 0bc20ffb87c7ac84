//! The bytecode in which `ss` says which sockets it wants, as `linux/inet_diag.h` declares it.

use crate::abi::field;
use std::net::{IpAddr, SocketAddr};

const NOP: u8 = 0;
const JUMP: u8 = 1;
const SOURCE_AT_LEAST: u8 = 2;
const SOURCE_AT_MOST: u8 = 3;
const PEER_AT_LEAST: u8 = 4;
const PEER_AT_MOST: u8 = 5;
const SOURCE_MATCHES: u8 = 7;
const PEER_MATCHES: u8 = 8;
const SOURCE_IS: u8 = 11;
const PEER_IS: u8 = 12;

/// Each instruction says how far to go on if it holds and if not. A program selects a socket by arriving exactly at its
/// end. `None` if it is malformed, or asks about devices, marks or cgroups.
pub(super) fn selects(program: &[u8], [source, peer]: [SocketAddr; 2]) -> Option<bool> {
    let mut at = 0;
    while at < program.len() {
        let ([code, if_so], if_not): ([u8; 2], u16) = field(program, at).zip(field(program, at + 2))?;
        let port = || field::<u16>(program, at + 6);
        let holds = match code {
            NOP => true,
            JUMP => false,
            SOURCE_AT_LEAST => source.port() >= port()?,
            SOURCE_AT_MOST => source.port() <= port()?,
            SOURCE_IS => source.port() == port()?,
            PEER_AT_LEAST => peer.port() >= port()?,
            PEER_AT_MOST => peer.port() <= port()?,
            PEER_IS => peer.port() == port()?,
            SOURCE_MATCHES => matches(&program[at + 4..], source)?,
            PEER_MATCHES => matches(&program[at + 4..], peer)?,
            _ => return None,
        };
        at += Some(if holds { usize::from(if_so) } else { if_not.into() }).filter(|step| *step >= 4)?;
    }
    Some(at == program.len())
}

/// Whether `end` fits an `inet_diag_hostcond`: a port or -1, and a network.
fn matches(condition: &[u8], end: SocketAddr) -> Option<bool> {
    let ([family, prefix], port): ([u8; 2], i32) = field(condition, 0).zip(field(condition, 4))?;
    let same_bits = match (family.into(), end.ip(), end.ip().to_canonical()) {
        (libc::AF_UNSPEC, ..) => Some(u32::MAX),
        (libc::AF_INET, _, IpAddr::V4(ip)) => {
            Some((u32::from_be(field(condition, 8)?) ^ ip.to_bits()).leading_zeros())
        }
        (libc::AF_INET6, IpAddr::V6(ip), _) => {
            Some((u128::from_be(field(condition, 8)?) ^ ip.to_bits()).leading_zeros())
        }
        (libc::AF_INET | libc::AF_INET6, ..) => None,
        _ => return None,
    };
    Some([-1, end.port().into()].contains(&port) && same_bits.is_some_and(|bits| bits >= prefix.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    #[test]
    fn any_program_ends_and_a_jump_behind_it_turns_its_answer_round() {
        let ends = ["10.0.0.1:4", "10.0.0.2:8"].map(|end| end.parse().unwrap());
        let (mut rng, mut answers) = (Rng::new(1, Purpose::Node), [0; 2]);
        for _ in 0..20_000 {
            let mut word = || [rng.below(13) as u8, 4 * rng.below(4) as u8, 4 * rng.below(4) as u8, 0];
            let program = [word(), word()].concat();
            let Some(answer) = selects(&program, ends) else { continue };
            answers[usize::from(answer)] += 1;
            if answer {
                assert_eq!(selects(&[&program[..], &[JUMP, 4, 8, 0]].concat(), ends), Some(false));
            }
        }
        assert!(answers.iter().all(|count| *count > 500), "{answers:?}");
    }
}
