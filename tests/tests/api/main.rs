//! The API of the real cluster, over real sockets: what is documented, what is refused, and what nothing
//! that anybody sends can break.
//!
//! | module | what it holds the nodes to |
//! |---|---|
//! | `discovery` | who can be asked, and who tells |
//! | `conform` | every documented operation and parameter, against a model of its system |
//! | `documented` | RaftMetrics: times, names, and what `curl` sends |
//! | `analytics` | Distributed Analytics: its messages in three forms |
//! | `distri` | Distri over HTTP and over its byte protocol, and what it refuses |
//! | `metricstream` | MetricStream: batches, limits, its file of points |
//! | `originals` | what clients of the original systems send |
//! | `numbers` | every number comes back as it was sent, sums are exact |
//! | `auth` | who needs the token, and where the public one is refused |
//! | `backup` | what back-ups are made of: who gets it, and who never reads it |
//! | `idempotency` | one key, one effect |
//! | `raft3d` | leadership on request, readable snapshots, settings |
//! | `exposition` | the Prometheus text, and who gets it |
//! | `bad_input` | names, paths and methods that make no sense |
//! | `every_route` | bad input to every documented operation of every system |
//! | `openapi` | the description of the API says what there is |
//! | `protocol` | HTTP that makes little sense |
//! | `edges` | clients that pause, never read, compress, or come under many names |
//! | `abuse` | hostile clients, and who is served meanwhile |
//! | `garbage` | random bytes between peers |
//! | `endings` | what must not end a node, and what a node says that has to end |
//! | `upgraded` | retries of what an older version took in |

#![allow(clippy::disallowed_methods, reason = "tests look at real nodes from the outside")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod abuse;
mod analytics;
mod auth;
mod backup;
mod bad_input;
mod conform;
mod discovery;
mod distri;
mod documented;
mod edges;
mod endings;
mod every_route;
mod exposition;
mod exposition_syntax;
mod garbage;
mod idempotency;
mod metricstream;
mod numbers;
mod openapi;
mod originals;
mod protocol;
mod raft3d;
mod site;
mod upgraded;
