//! Addresses of simulated machines, as programs write them.

use crate::stage::{connect, idle, listen, on, simulate};
use rt::net::{TcpListener, UdpSocket};

#[test]
fn a_port_of_ones_own_is_free_whoever_listens() {
    simulate(|world| async move {
        let machine = idle(&world, 1);
        // Where the ports begin that are given away.
        let held = [listen(&world, machine, 32_768).await, listen(&world, machine, 32_770).await];
        let free = on(&world, machine, async {
            let tcp = [TcpListener::bind("0.0.0.0:0").await?, TcpListener::bind("0.0.0.0:0").await?];
            let udp = UdpSocket::bind("0.0.0.0:0").await?;
            std::io::Result::Ok([tcp[0].local_addr()?, tcp[1].local_addr()?, udp.local_addr()?])
        });
        let ports = free.await.expect("there are thousands").map(|address| address.port());
        assert_eq!(ports, [32_769, 32_771, 32_772]);
        drop(held);
    });
}

#[test]
fn whoever_listens_on_all_addresses_of_version_6_is_reached() {
    simulate(|world| async move {
        let (one, other) = (idle(&world, 1), idle(&world, 2));
        let listener = on(&world, one, TcpListener::bind("[::]:80")).await.expect("a free port");
        connect(&world, other, &listener).await;
        listener.accept().await.unwrap();
    });
}
