//! The text queries of MySQL and MariaDB.

use crate::Login;
use crate::stores::{ClientError, Wire};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use sha1::Sha1;
use sha2::{Digest, Sha256};

/// Long passwords, a database, protocol 4.1, transactions, its login, several statements and results, and plugins.
const CAPABILITIES: u32 = 1 | 1 << 3 | 1 << 9 | 1 << 13 | 1 << 15 | 1 << 16 | 1 << 17 | 1 << 19;
const UTF8MB4: u8 = 45;
const BINARY: u8 = 63;
const MORE_RESULTS: u8 = 8;
const QUERY: u8 = 3;
/// A packet of this length goes on in the next.
const FULL: usize = 0xff_ffff;
const NATIVE: &[u8] = b"mysql_native_password";
const CACHING: &[u8] = b"caching_sha2_password";

pub(super) struct Client {
    wire: Wire,
    sequence: u8,
}

pub(super) enum ColumnType {
    Number,
    Bits,
    Text,
    Blob,
}

#[derive(Default)]
pub(super) struct ResultSet {
    pub(super) columns: Vec<(String, ColumnType)>,
    pub(super) rows: Vec<Vec<Option<Bytes>>>,
}

impl Client {
    pub(super) async fn open(wire: Wire, login: &Login) -> Result<Self, ClientError> {
        let mut mysql = Client { wire, sequence: 0 };
        let [password, database] =
            [&login.password, &login.database].map(|it| it.as_deref().unwrap_or_default().as_bytes());
        let greeting = mysql.receive().await?;
        let (fields, plugin) = at_zero(&greeting).1.split_at_checked(44).ok_or_else(garbled)?;
        let plugin = if plugin.starts_with(CACHING) { CACHING } else { NATIVE };
        let proof = prove(plugin, password, &[&fields[4..12], &fields[31..43]].concat())?;
        let mut hello = Vec::new();
        hello.put_u32_le(CAPABILITIES);
        hello.put_u32_le(1 << 30);
        hello.put_u8(UTF8MB4);
        hello.put_bytes(0, 23);
        let user = login.user.as_deref().unwrap_or("root").as_bytes();
        hello.extend([user, &[0, proof.len() as u8], &proof, database, &[0], plugin, &[0]].concat());
        mysql.send(&hello).await?;
        loop {
            match &mysql.receive().await?[..] {
                [0, ..] => return Ok(mysql),
                [1, 3] => {}
                [1, 4] => {
                    return Err(ClientError::refused(
                        "the password is wrong, or has not been used since the server started",
                    ));
                }
                [0xfe, switch @ ..] => {
                    let (plugin, nonce) = at_zero(switch);
                    mysql.send(&prove(plugin, password, nonce.get(..20).unwrap_or(nonce))?).await?;
                }
                _ => return Err(garbled()),
            }
        }
    }

    async fn send(&mut self, body: &[u8]) -> Result<(), ClientError> {
        if body.len() >= FULL {
            return Err(ClientError::refused("the query is larger than 16 MiB"));
        }
        self.wire.send(&[&body.len().to_le_bytes()[..3], &[self.sequence], body].concat()).await
    }

    async fn receive(&mut self) -> Result<Bytes, ClientError> {
        let body;
        (self.sequence, body) = self.wire.receive(|received| Ok::<_, &str>(take_message(received))).await?;
        match &body[..] {
            [0xff, _, _, b'#', _, _, _, _, _, text @ ..] | [0xff, _, _, text @ ..] => {
                Err(ClientError::refused(String::from_utf8_lossy(text)))
            }
            _ => Ok(body),
        }
    }

    /// One result for each statement that is a query.
    pub(super) async fn results(&mut self, sql: &str) -> Result<Vec<ResultSet>, ClientError> {
        self.sequence = 0;
        self.send(&[&[QUERY], sql.as_bytes()].concat()).await?;
        let mut results = Vec::new();
        loop {
            let mut first = self.receive().await?;
            let status = if take_number(&mut first)? == 0 {
                take_number(&mut first)?;
                take_number(&mut first)?;
                *first.first().ok_or_else(garbled)?
            } else {
                let mut result = ResultSet::default();
                self.list(&mut result.columns, column).await?;
                let row = |mut packet| result.columns.iter().map(|_| take_string(&mut packet)).collect();
                let status = self.list(&mut result.rows, row).await?;
                results.push(result);
                status
            };
            if status & MORE_RESULTS == 0 {
                return Ok(results);
            }
        }
    }

    /// Reads packets up to an EOF packet, and gives the status in that.
    async fn list<T>(
        &mut self,
        items: &mut Vec<T>,
        read: impl Fn(Bytes) -> Result<T, ClientError>,
    ) -> Result<u8, ClientError> {
        loop {
            let packet = self.receive().await?;
            match packet[..] {
                [0xfe, _, _, status, _] => return Ok(status),
                _ => items.push(read(packet)?),
            }
        }
    }
}

/// The number of the packet that would follow, and the message.
fn take_message(received: &mut BytesMut) -> Option<(u8, Bytes)> {
    let (mut rest, mut parts) = (&received[..], Vec::new());
    loop {
        let (length, sequence) = (rest.try_get_uint_le(3).ok()? as usize, rest.try_get_u8().ok()?);
        parts.push(rest.split_off(..length)?);
        if length < FULL {
            let (message, used) = (parts.concat(), received.len() - rest.len());
            received.advance(used);
            return Some((sequence.wrapping_add(1), message.into()));
        }
    }
}

fn prove(plugin: &[u8], password: &[u8], nonce: &[u8]) -> Result<Vec<u8>, ClientError> {
    fn scramble<D: Digest>(password: &[u8], before: &[u8], after: &[u8]) -> Vec<u8> {
        let hash = D::digest(password);
        let mask =
            D::new().chain_update(before).chain_update(D::digest(&hash)).chain_update(after).finalize();
        hash.iter().zip(mask).map(|(byte, mask)| byte ^ mask).collect()
    }
    match plugin {
        NATIVE | CACHING if password.is_empty() => Ok(Vec::new()),
        NATIVE => Ok(scramble::<Sha1>(password, nonce, &[])),
        CACHING => Ok(scramble::<Sha256>(password, &[], nonce)),
        _ => Err(ClientError::refused(format!(
            "{} is not supported; let the user log in with mysql_native_password or caching_sha2_password",
            plugin.escape_ascii()
        ))),
    }
}

fn column(mut packet: Bytes) -> Result<(String, ColumnType), ClientError> {
    // The catalog, the schema, two names each of the table and the column, and the fields of fixed length.
    let parts: Vec<_> =
        (0..7).map(|_| take_string(&mut packet)?.ok_or_else(garbled)).collect::<Result<_, _>>()?;
    let kind = match parts[6][..] {
        [_, _, _, _, _, _, 0..=5 | 8 | 9 | 13 | 0xf6, ..] => ColumnType::Number,
        [_, _, _, _, _, _, 0x10, ..] => ColumnType::Bits,
        [BINARY, 0, _, _, _, _, 0x0f | 0xf9.., ..] => ColumnType::Blob,
        _ => ColumnType::Text,
    };
    Ok((String::from_utf8_lossy(&parts[4]).into_owned(), kind))
}

fn take_number(packet: &mut Bytes) -> Result<u64, ClientError> {
    let number = packet.try_get_u8().and_then(|first| match first {
        0xfc => packet.try_get_uint_le(2),
        0xfd => packet.try_get_uint_le(3),
        0xfe => packet.try_get_uint_le(8),
        small => Ok(small.into()),
    });
    number.map_err(|_| garbled())
}

/// `None` for NULL.
fn take_string(packet: &mut Bytes) -> Result<Option<Bytes>, ClientError> {
    let is_null = packet.starts_with(&[0xfb]);
    match take_number(packet)? as usize {
        _ if is_null => Ok(None),
        length if length <= packet.len() => Ok(Some(packet.split_to(length))),
        _ => Err(garbled()),
    }
}

fn at_zero(bytes: &[u8]) -> (&[u8], &[u8]) {
    bytes.iter().position(|byte| *byte == 0).map_or((bytes, &[]), |at| (&bytes[..at], &bytes[at + 1..]))
}

fn garbled() -> ClientError {
    ClientError::unknown("the reply is not in MySQL's protocol")
}
