//! A visit under way: the simulation on its thread, the clients outside, and what has passed between them.

use super::script::{self, Script};
use super::sockets::{self, Clients};
use seedstorm_console::{CancelToken, eprintln, println};
use seedstorm_load::Capture;
use seedstorm_runner::Waiting;
use seedstorm_system::SystemScenario;
use seedstorm_system::relay::{Input, Output};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::TcpListener;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

/// Between two looks at Ctrl-C and at the command.
const GLANCE: Duration = Duration::from_millis(50);
/// For so many server errors, the last lines of their machine are shown.
const MOST_LOGS: usize = 3;
const MOST_BYTES: usize = 1 << 30;
/// A longer segment of a path may be a token.
const LONGEST_SEGMENT: usize = 15;

/// A port of this host that is listened on.
struct Port {
    number: u16,
    /// Among those of the system.
    place: usize,
    server: String,
    listeners: Vec<TcpListener>,
}

fn open_ports(scenario: &SystemScenario, own: Option<u16>) -> anyhow::Result<Vec<Port>> {
    let mut all = Vec::new();
    for (place, (usual, machine, address)) in
        scenario.published().map_err(anyhow::Error::msg)?.into_iter().enumerate()
    {
        let server = format!("{machine}:{}", address.port());
        let listeners = match place {
            0 => sockets::listen_for_the_target(own.unwrap_or(usual))?,
            _ => match sockets::listen(usual) {
                Ok(listeners) => listeners,
                Err(error) => {
                    eprintln!(
                        "warning: {server} is not served, since port {usual} of this host cannot be used: {error}"
                    );
                    continue;
                }
            },
        };
        all.push(Port { number: listeners[0].local_addr()?.port(), place, server, listeners });
    }
    Ok(all)
}

/// `POST /orders`, if these bytes begin a request.
fn request_line(bytes: &[u8]) -> Option<String> {
    let line = str::from_utf8(bytes.split(|it| *it == b'\r').next()?).ok()?.strip_suffix(" HTTP/1.1")?;
    let (method, path) = line.split_once(' ')?;
    // An escape has digits, and stands between words.
    let is_a_token = |segment: &str| {
        segment.split('%').any(|it| {
            it.len() > LONGEST_SEGMENT
                && (it[2..].contains(char::is_numeric) || !it.contains(['-', '_', '.']))
        })
    };
    let segments =
        path.split('?').next()?.split('/').map(|it| if !it.is_ascii() || is_a_token(it) { "…" } else { it });
    Some(format!("{method} {}", Vec::from_iter(segments).join("/")).replace(char::is_control, " "))
}

/// That of the final reply, if these bytes begin one. Interim replies such as a 103 may come before it.
fn final_status(mut reply: &[u8]) -> Option<&[u8]> {
    loop {
        let status = reply.get(9..12).filter(|_| reply.starts_with(b"HTTP/"))?;
        if status[0] != b'1' || status == b"101" {
            return Some(status);
        }
        reply = &reply[reply.windows(4).position(|bytes| bytes == b"\r\n\r\n")? + 4..];
    }
}

/// Prints the request that these bytes begin to answer, if it may write or has got a server error.
fn show(reply: &[u8], request: impl FnOnce() -> Option<String>) {
    let status = final_status(reply);
    if let Some((status, line)) = status.and_then(|it| Some((it, request()?)))
        && (status[0] == b'5' || !["GET ", "HEAD ", "OPTIONS "].iter().any(|it| line.starts_with(it)))
    {
        println!("  {line} ⇒ {}", status.escape_ascii());
    }
}

fn begin(ports: &[Port], command: &[OsString]) -> anyhow::Result<Option<Script>> {
    for Port { number, server, .. } in ports {
        println!("http://localhost:{number} is {server}");
    }
    if command.is_empty() {
        println!(
            "\nOpen it in a private window. Log in, create, change and delete a few things, and look at their lists."
        );
        println!("End with Ctrl-C.\n");
        return Ok(None);
    }
    script::start(command, ports[0].number).map(Some)
}

/// Until Ctrl-C, or until the `command` ends. Gives what has passed, and why the visit has ended badly if it has.
pub(super) fn serve(
    scenario: &SystemScenario,
    port: Option<u16>,
    command: &[OsString],
) -> anyhow::Result<(Capture, Option<String>)> {
    let mut ports = open_ports(scenario, port)?;
    let ((inputs, inbox), (outbox, outputs)) = (channel(), channel());
    let (own, now_ms) = (scenario.clone(), UNIX_EPOCH.elapsed()?.as_millis() as u64);
    let simulation = thread::Builder::new().spawn(move || own.serve(now_ms, inbox, outbox))?;
    let (cancel, clients) = (CancelToken::on_ctrl_c().and_on_hangup(), Clients::default());
    let (mut capture, mut boot) = (
        Capture::new(ports.iter().map(|it| it.number).collect()),
        Some(Waiting::new("the system is starting")),
    );
    let (mut child, mut requests, mut total, mut logs) = (None::<Script>, BTreeMap::new(), 0, 0..MOST_LOGS);
    let ending = loop {
        match outputs.recv_timeout(GLANCE) {
            Ok(Output::Ready) => {
                boot = None;
                for Port { listeners, place, .. } in &mut ports {
                    listeners.drain(..).for_each(|it| clients.accept(it, *place, inputs.clone()));
                }
                child = begin(&ports, command)?;
            }
            Ok(Output::Passed { connection, is_from_client, bytes, date_ms }) => {
                if is_from_client {
                    requests.extend(request_line(&bytes).map(|line| (connection, line)));
                } else if !bytes.is_empty() {
                    clients.send(connection, &bytes);
                    show(&bytes, || requests.remove(&connection));
                }
                total += bytes.len();
                capture.add((connection, clients.port(connection)), is_from_client, bytes, date_ms);
            }
            Ok(Output::Log(text)) => logs.next().into_iter().for_each(|_| println!("{text}\n")),
            Ok(Output::Closed(connection)) => clients.close(connection..=connection),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => break None,
        }
        match child.as_mut().map(|script| script.child.try_wait()).transpose()?.flatten() {
            _ if cancel.is_cancelled() => break None,
            Some(status) => break (!status.success()).then(|| format!("the command has failed ({status})")),
            None if total > MOST_BYTES => {
                break Some(format!("the visit has passed {} MiB", MOST_BYTES >> 20));
            }
            None => {}
        }
    };
    clients.close(..);
    // A start cannot be cut short, and nothing has been recorded.
    anyhow::ensure!(
        boot.take().is_none() || !cancel.is_cancelled(),
        "interrupted before the system had started"
    );
    drop(inputs.send(Input::Stop));
    let ended = simulation.join().unwrap_or(Err("Seedstorm itself has panicked".to_owned()));
    let last = outputs.try_iter().filter_map(|it| if let Output::Log(text) = it { Some(text) } else { None });
    last.zip(logs).for_each(|(text, _)| println!("{text}"));
    child.into_iter().for_each(script::end);
    Ok((capture, ended.err().map(|why| format!("the system has stopped: {why}")).or(ending)))
}
