//! The simulated network: what programs see of its links, and of its faults.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`addresses`] | how programs name machines and ports |
//! | [`links`] | links that are slow, shaky, lossy or narrow |
//! | [`datagrams`] | datagrams on bad links |
//! | [`clogs`] | clogs and flapping |
//! | [`cuts`] | cut ways: what is sent into one arrives after it heals |
//! | [`dead_ends`] | what peers of a dead machine notice |
//! | [`half_open`] | connections of which one end knows more than the other; blocked connects |
//! | [`calls`] | loopback, IPv6, handshakes, edges and groups, call by call |
//! | [`closing`] | unread and unsent bytes when a connection ends; keep-alive |

mod addresses;
mod calls;
mod clogs;
mod closing;
mod cuts;
mod datagrams;
mod dead_ends;
mod half_open;
mod links;
